# SPDX-License-Identifier: GPL-2.0-or-later
"""Headless Chromium that uses the web console as a person does: by the labels and the text that the page shows."""
import shutil
from collections.abc import Callable
from typing import Any

from selenium import webdriver
from selenium.common import exceptions
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.select import Select

from .lab_state import LabError, wait_for

# The browser reaches nothing but loopback.
ARGUMENTS = ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-proxy-server",
             "--disable-background-networking", "--disable-component-update", "--ignore-certificate-errors",
             "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--window-size=1440,900", "--hide-scrollbars")
NOT_YET = (exceptions.NoSuchElementException, exceptions.StaleElementReferenceException,
           exceptions.ElementNotInteractableException, exceptions.ElementClickInterceptedException)
# An open dialog is modal: nothing behind it counts.
FIND_CONTROL = """
const [label, within] = arguments;
return [...(document.querySelector("dialog[open]") || document).querySelectorAll(within + " :is(a, button, label)")]
  .find((e) => [e, e.querySelector("b")].some((part) => part?.textContent.trim() === label) &&
    !e.hasAttribute("aria-disabled"));
"""
# A late answer can move a control between the aim and the click. A redraw may replace it with an equal one.
WATCH_CLICK = """
const [control] = arguments, text = control.textContent;
window.clickMissed = true;
window.addEventListener("click", ({ target }) => {
  window.clickMissed = !control.contains(target) && target.closest("a, button, label")?.textContent !== text;
}, { capture: true, once: true });
"""


class Browser:
    def __init__(self) -> None:
        options = webdriver.ChromeOptions()
        for argument in ARGUMENTS:
            options.add_argument(argument)
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
        driver = shutil.which("chromedriver")
        if not driver:
            raise LabError("chromedriver is missing: install the packages of hawser-tests in debian/control")
        self.driver = webdriver.Chrome(service=Service(driver), options=options)

    def close(self) -> None:
        self.driver.quit()

    def script(self, source: str, *arguments: object) -> Any:
        return self.driver.execute_script(source, *arguments)

    def text(self, selector: str = "body") -> str:
        return self.script("return document.querySelector(arguments[0])?.innerText || ''", selector)

    def until(self, what: str, attempt: Callable[[], Any]) -> Any:
        """Repeat ATTEMPT until it gives something true."""
        def once() -> Any:
            try:
                return attempt()
            except NOT_YET:
                return None
        return wait_for(once, lambda: "%s; the page shows:\n%s\n%s" % (what, self.text()[:3000], self.errors()),
                        timeout=20, every=0.1)

    def see(self, text: str, selector: str = "body") -> None:
        self.until("%r in %s" % (text, selector), lambda: text in self.text(selector))

    def click(self, label: str, within: str = "") -> None:
        """Click the link, button or choice with this text, as soon as it is there and enabled."""
        def attempt() -> bool:
            control = self.script(FIND_CONTROL, label, within)
            if not control:
                return False
            self.script(WATCH_CLICK, control)
            control.click()
            return not self.script("return window.clickMissed")
        self.until("a control %r" % label, attempt)

    def fill(self, selector: str, text: str) -> None:
        def attempt() -> bool:
            control = self.driver.find_element(By.CSS_SELECTOR, selector)
            control.send_keys(Keys.CONTROL, "a")
            control.send_keys(text or Keys.BACKSPACE)
            return True
        self.until("a field " + selector, attempt)

    def choose(self, selector: str, value: str) -> None:
        def attempt() -> bool:
            Select(self.driver.find_element(By.CSS_SELECTOR, selector)).select_by_value(value)
            return True
        self.until("a choice " + selector, attempt)

    def go(self, route: str) -> None:
        """Open a view and wait until it has loaded."""
        self.driver.execute_async_script("""const [route, done] = arguments;
            location.hash = "#/" + route;
            setTimeout(() => requestAnimationFrame(() => done()));""", route)
        self.until(route + " to load",
                   lambda: self.text("main h1") and not self.script("return document.querySelector('.loading')"))

    def login(self, url: str, user: str, password: str) -> None:
        """Load the page anew, without the session that it may have had."""
        self.driver.get(url + "/icon.svg")
        self.script("localStorage.clear()")
        self.driver.get(url + "/")
        self.fill("[name=user]", user)
        self.fill("[name=password]", password)
        self.click("Log in")

    def emulate(self, width: int, scheme: str = "light", height: int = 900) -> None:
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia",
                                    {"features": [{"name": "prefers-color-scheme", "value": scheme}]})

    def errors(self) -> list[str]:
        """Exceptions and breaches of the content security policy since the last call."""
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["source"] != "network"]
