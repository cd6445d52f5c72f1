# SPDX-License-Identifier: GPL-2.0-or-later
"""A client of the console's HTTP interface, for the port that lab_console opens on loopback."""
import base64
import http.client
import json
import ssl
from collections.abc import Iterator
from typing import Any

from .lab_console import PASSWORD
from .lab_state import LabError

# The certificate is self-signed.
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname = False
TLS.verify_mode = ssl.CERT_NONE


class Client:
    def __init__(self, port: int, user: str | None = None) -> None:
        self.port = port
        self.headers: dict[str, str] = {}
        if user and (status := self.login(user, PASSWORD)) != 200:
            raise LabError(f"the console refuses the login of {user} with status {status}")

    def open(self, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None
             ) -> http.client.HTTPResponse:
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=TLS)
        sent = {"Content-Type": "application/json", "Connection": "close", **self.headers, **(headers or {})}
        connection.request(method, path, None if body is None else json.dumps(body), sent)
        return connection.getresponse()

    def call(self, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None) -> tuple[int, Any]:
        """The status, and the body: parsed if it is JSON."""
        with self.open(method, path, body, headers) as answer:
            text = answer.read().decode()
            return answer.status, json.loads(text) if answer.headers["Content-Type"] == "application/json" else text

    def ok(self, path: str, **body: Any) -> Any:
        """GET, or POST if there is a body. Anything but 200 is an error."""
        status, answer = self.call("POST" if body else "GET", path, body or None)
        if status != 200:
            raise LabError(f"{path}: {status}: {answer}")
        return answer

    def login(self, user: str, password: str) -> int:
        with self.open("POST", "/api/login", {"user": user, "password": password}) as answer:
            if answer.status == 200:
                self.set_cookie = answer.headers["Set-Cookie"]
                self.headers = {"Cookie": self.set_cookie.split(";")[0], "X-Hawser-Token": json.load(answer)["token"]}
            return answer.status

    def status_page(self, password: str) -> tuple[int, Any]:
        basic = base64.b64encode(b"viewer:" + password.encode()).decode()
        return self.call("GET", "/status", headers={"Authorization": "Basic " + basic})

    def metrics(self, token: str) -> str:
        status, text = self.call("GET", "/metrics", headers={"Authorization": "Bearer " + token.strip()})
        if status != 200:
            raise LabError(f"/metrics: {status}: {text}")
        return str(text)

    def stream(self) -> Iterator[Any]:
        """Each state, and None for each keep-alive line."""
        with self.open("GET", "/api/stream") as answer:
            for line in answer:
                yield json.loads(line) if line.strip() else None
