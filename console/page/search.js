// SPDX-License-Identifier: GPL-2.0-or-later
// The search in the top bar: goes to a service or a node by its name.
import { h, valueOf } from "./dom.js";
import { shortName } from "./format.js";
import { link, nodesOf, servicesOf } from "./model.js";
import { redraw } from "./store.js";

const MOST_HITS = 8;

let text = "";

/** @param {string} value */
function setText(value) {
  text = value;
  redraw();
}

addEventListener("hashchange", () => setText(""));

/** @param {import("./types.js").State} state */
function hitsOf(state) {
  const wanted = text.trim().toLowerCase();
  return [...nodesOf(state).map(({ name }) => ({ name, kind: "node", href: link("nodes", name) })),
    ...servicesOf(state).map(({ name }) => ({ name: shortName(name), kind: "service", href: link("services", name) }))]
    .filter(({ name }) => name.toLowerCase().includes(wanted)).sort((a, b) => a.name.length - b.name.length).slice(0, MOST_HITS);
}

/** @param {import("./types.js").State} state */
export function search(state) {
  const hits = text.trim() ? hitsOf(state) : null;
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    const [best] = text.trim() ? hitsOf(state) : [];
    if (best) location.hash = best.href;
  };
  return h("form.search.wide", { role: "search", onsubmit },
    h("input", { type: "search", "aria-label": "Search", placeholder: "Find a service or node", value: text,
      oninput: (/** @type {Event} */ event) => setText(valueOf(event)) }),
    hits && h("ul.card", null, hits.length
      ? hits.map(({ name, kind, href }) => h("li", null, h("a.chip", { href }, h("span.name.grow", null, name), h("span.dim", null, kind))))
      : h("li.dim", null, "Nothing has this name.")));
}
