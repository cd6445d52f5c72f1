// SPDX-License-Identifier: GPL-2.0-or-later
// The frame around the screens, and the routes: #/SCREEN, #/SCREEN/NAME, and more words for a screen that has tabs below a name.
import { h, patch } from "./dom.js";
import { count, date } from "./format.js";
import { loginView, logout, resume } from "./login.js";
import { headline, nodesOf } from "./model.js";
import { search } from "./search.js";
import { dropUnshown, follow, redraw, refresh, store } from "./store.js";
import { badge, button, loaded, notice } from "./widgets.js";

/** @typedef {import("./types.js").State} State @typedef {(state: State, name: string, more: string[]) => import("./types.js").Child} View */

/**
 * A screen's code is loaded at its first use. One without an icon is not in the rail.
 * @type {Record<string, {title: string, icon?: string, load: () => Promise<{view: View}>}>}
 */
const SCREENS = {
  overview: { title: "Overview", icon: "M2 10h4l2-6 4 12 2-6h4", load: () => import("./overview.js") },
  services: { title: "Services", icon: "M10 2l7 4v8l-7 4-7-4V6zM3 6l7 4 7-4M10 10v8", load: () => import("./services.js") },
  nodes: { title: "Nodes", icon: "M3 3h14v6H3zM3 11h14v6H3zM6 6h1M6 14h1", load: () => import("./nodes.js") },
  balancing: { title: "Balancing", icon: "M2 10h16M7 10l4-6h7M7 10l4 6h7", load: () => import("./balancing.js") },
  storage: { title: "Storage", icon: "M3 5c0-3 14-3 14 0s-14 3-14 0v10c0 3 14 3 14 0V5M3 10c0 3 14 3 14 0",
    load: () => import("./storage.js") },
  configuration: { title: "Configuration", icon: "M3 5h14M3 10h14M3 15h14M7 3v4M13 8v4M8 13v4", load: () => import("./config.js") },
  history: { title: "History", icon: "M10 2a8 8 0 100 16 8 8 0 000-16M10 6v4l3 2", load: () => import("./history.js") },
  settings: { title: "Settings", icon: "M4 9h12v8H4zM7 9V6a3 3 0 016 0v3", load: () => import("./settings.js") },
  setup: { title: "Set-up", load: () => import("./setup.js") },
  new: { title: "Assistants", load: () => import("./assistant.js") },
  edit: { title: "Edit", load: () => import("./edit.js") },
};

const root = /** @type {HTMLElement} */ (document.getElementById("app"));
/** @type {Record<string, {data?: {view: View}, error?: string}>} */
const modules = {};

function route() {
  const [, screen, name = "", ...more] = location.hash.split("/");
  if (!Object.keys(SCREENS).includes(screen)) return { screen: "overview", name: "", more };
  try {
    return { screen, name: decodeURIComponent(name), more };
  } catch {
    return { screen, name, more };
  }
}

/** @param {string} screen */
function moduleOf(screen) {
  if (!modules[screen]) {
    modules[screen] = {};
    SCREENS[screen].load()
      .then((data) => (modules[screen] = { data }), () => (modules[screen] = { error: "This screen did not load. Reload the page." }))
      .then(redraw);
  }
  return modules[screen];
}

/** @param {import("./types.js").Session} session */
function topBar(session) {
  const quorum = store.state?.quorum;
  const votes = quorum && `${quorum.total_votes} of ${count(quorum.expected_votes, "vote")}`;
  const tone = quorum && quorum.total_votes < quorum.expected_votes ? "warn" : "ok";
  return h("header.top", null,
    h("img", { src: "icon.svg", alt: "Hawser", width: 24, height: 24 }),
    h("b.name", null, quorum?.cluster_name || "Hawser"),
    quorum && !store.stale && badge(quorum.quorate ? { tone, word: `${votes}` } : { tone: "bad", word: `no quorum: ${votes}` }),
    store.state?.cluster?.maintenance && h("a", { href: "#/services" }, badge({ tone: "warn", word: "maintenance" })),
    h("span.grow"),
    store.state && search(store.state),
    h("span.dim.wide", null, `${session.user} on ${session.node}`),
    button("Log out", logout, { kind: "quiet" }));
}

/**
 * The entry of the rail under which a screen stands.
 * @param {string} screen @param {string} name
 */
function homeOf(screen, name) {
  if (screen !== "new" && screen !== "edit") return screen;
  return /^(fencing$|node:)/.test(name) && "nodes" || name === "balancer" && "balancing" || "services";
}

/** @param {string} current */
const rail = (current) => h("nav.rail", { "aria-label": "Screens" }, Object.entries(SCREENS).map(([screen, { title, icon }]) =>
  icon && h("a", { href: `#/${screen}`, "aria-current": screen === current && "page" },
    h("svg", { viewBox: "0 0 20 20", "aria-hidden": "true" }, h("path", { d: icon })), h("span", null, title))));

/** @param {string} node */
function lostNotice(node) {
  const others = store.state ? nodesOf(store.state).filter(({ name }) => name !== node) : [];
  const port = location.port && `:${location.port}`;
  return h("div.lost", null, notice("bad", h("b", null, `The connection to ${node} is lost. `),
    store.state && `This is the state of ${date(store.heard)}. `, "The page keeps trying. ", others.length > 0 && "Other consoles: ",
    others.map(({ name }) => [h("a", { href: `https://${encodeURIComponent(name)}${port}/${location.hash}` }, name), " "])));
}

function draw() {
  const { session, state, stale } = store;
  if (!session) {
    document.title = "Log in · Hawser";
    patch(root, [loginView()]);
    return;
  }
  const { screen, name, more } = route();
  const module = moduleOf(screen);
  dropUnshown();
  document.title = `${SCREENS[screen].title} · ${state?.quorum?.cluster_name || "Hawser"}`;
  patch(root, [topBar(session), rail(homeOf(screen, name)), h("div.content", null,
    stale && lostNotice(session.node),
    h(stale ? "main.stale" : "main", { "data-key": screen, tabindex: -1 },
      loaded(state ? module : {}, ({ view }) => view(state, name, more))),
    h("p.unseen", { role: "status" }, state && !stale && headline(state).word))]);
}

/** Focus follows a link into the panel or the screen that it opens. */
function navigate() {
  refresh();
  draw();
  /** @type {HTMLElement | null} */ (root.querySelector(".panel") || root.querySelector("main"))?.focus({ preventScroll: true });
}

/** @param {KeyboardEvent} event */
function shortcut(event) {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (/** @type {Element} */ (event.target).closest("input, textarea, select, dialog")) return;
  if (event.key === "Escape") /** @type {HTMLElement | null} */ (root.querySelector("a.close"))?.click();
  const filter = /** @type {HTMLElement | null} */ (root.querySelector("main [type=search]") || root.querySelector("[type=search]"));
  if (event.key === "/" && filter) {
    event.preventDefault();
    filter.focus();
  }
}

// The screen loads while the session is asked for.
moduleOf(route().screen);
await resume();
addEventListener("draw", draw);
addEventListener("hashchange", navigate);
addEventListener("keydown", shortcut);
document.addEventListener("visibilitychange", follow);
// Ages go on while nothing changes.
setInterval(redraw, 5000);
draw();
