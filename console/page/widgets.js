// SPDX-License-Identifier: GPL-2.0-or-later
// The parts that all screens share.
import { h } from "./dom.js";
import { age, date } from "./format.js";
import { now, refusal } from "./store.js";

/** @typedef {import("./types.js").Child} Child @typedef {import("./types.js").Tone} Tone */

/**
 * A shape that differs for each tone, so that colour is never the only sign.
 * @param {Tone} tone
 */
export const mark = (tone) => h(`span.mark.${tone}`, { "aria-hidden": "true" });

/** @param {{tone: Tone, word: string}} status */
export const badge = ({ tone, word }) => h(`span.badge.${tone}`, null, mark(tone), word);

/** @param {number} time */
export const since = (time) => (time ? h("time", { title: date(time) }, age(now() - time)) : "");

/** @param {Tone} tone @param {Child[]} text */
export const notice = (tone, ...text) =>
  h(`div.notice.${tone}`, { role: tone === "bad" ? "alert" : "status" }, mark(tone), h("div", null, text));

/** @param {Child[]} text what is missing, and the next step */
export const empty = (...text) => h("p.empty", null, text);

/** @param {string} title @param {Child[]} body */
export const section = (title, ...body) => h("section", { "data-key": title }, h("h2", null, title), body);

/** @param {string} title @param {Child[]} tools */
export const heading = (title, ...tools) => h("div.heading", null, h("h1", null, title), h("div.tools", null, tools));

/** @param {string} label @param {string} base @param {string} current @param {Record<string, string>} titles */
export const tabs = (label, base, current, titles) => h("nav.tabs", { "aria-label": label }, Object.entries(titles).map(([name, title]) =>
  h("a", { href: `${base}/${name}`, "aria-current": name === current && "page" }, title)));

/** @param {string} label @param {Record<string, string>} titles by value @param {string} current @param {(value: string) => void} choose */
export const segments = (label, titles, current, choose) => h("div.segments", { role: "group", "aria-label": label },
  Object.entries(titles).map(([value, title]) =>
    h("button", { type: "button", "aria-pressed": String(value === current), onclick: () => choose(value) }, title)));

/** @param {number} share from 0 to 1 @param {string} label */
export const meter = (share, label) =>
  h("span.meter", { role: "img", "aria-label": label }, h("span", { style: { width: `${share * 100}%` } }));

/** @param {[string, Child][]} pairs */
export const facts = (pairs) => h("dl.facts", null, pairs.map(([term, value]) => [h("dt", null, term), h("dd", null, value)]));

/** @param {string} label @param {Child} control @param {Child} [help] @param {string} [key] for a label that may change */
export const field = (label, control, help, key = label) =>
  h("label.field", { "data-key": key }, h("span", null, label), control, help && h("small", null, help));

/**
 * A button that is off says why, and stays in the tab order so that the reason can be read.
 * @param {string} label @param {() => void} onclick @param {{kind?: string, role?: string, off?: string | false}} [options]
 */
export function button(label, onclick, options = {}) {
  const { kind, role, off } = options;
  const why = role && refusal(role) || off;
  return h(kind ? `button.${kind}` : "button",
    { type: "button", "data-key": label, "aria-disabled": why ? "true" : null, title: why || null, onclick: why ? null : onclick },
    label);
}

/**
 * Leads an administrator to a form.
 * @param {string} label @param {string} address @param {string} [kind]
 */
export const formButton = (label, address, kind) => button(label, () => (location.hash = address), { kind, role: "admin" });

/**
 * On a phone each row becomes a card.
 * @param {string[]} columns
 * @param {{key: string, cells: Child[], current?: boolean}[]} rows
 */
export const table = (columns, rows) => h("table", null,
  h("thead", null, h("tr", null, columns.map((column) => h("th", { scope: "col" }, column)))),
  h("tbody", null, rows.map(({ key, cells, current }) => h(current ? "tr.current" : "tr", { "data-key": key },
    cells.map((cell, i) => h("td", { "data-label": columns[i] }, cell))))));

/**
 * The details beside a list.
 * @param {string} title
 * @param {string} back
 * @param {Child[]} body
 */
export const panel = (title, back, ...body) => h("aside.panel", { "aria-label": title, "data-key": title, tabindex: -1 },
  h("div.heading", null, h("h2.name", null, title), h("a.close", { href: back, "aria-label": "Close" }, "×")), body);

/**
 * The answer to a query, the reason why there is none, or a sign of waiting.
 * @param {{data?: any, error?: string}} answer
 * @param {(data: any) => Child} show
 */
export function loaded({ data, error }, show) {
  if (error) return notice("warn", error);
  return data ? show(data) : h("p.dim.loading", null, mark("busy"), " Loading");
}
