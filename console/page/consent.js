// SPDX-License-Identifier: GPL-2.0-or-later
// The code by which an administrator lets another node's console change this node.
import { call } from "./api.js";
import { h, valueOf } from "./dom.js";
import { date } from "./format.js";
import { now, redraw, store } from "./store.js";
import { button, field, notice } from "./widgets.js";

/**
 * A node has one code at a time.
 * @type {{purpose?: string, code?: string, until?: number, error?: string, session?: unknown}}
 */
let given = {};

/** @param {string} purpose */
async function ask(purpose) {
  given = await call("consent", { purpose }).then(
    ({ code, minutes }) => ({ purpose, code, until: now() + 60 * minutes, session: store.session }),
    (error) => ({ ...given, error: error.message }));
  redraw();
}

/** @param {"join" | "lvs"} purpose @param {string} warning what the holder of the code can do */
export function consentCard(purpose, warning) {
  const { code, until = 0, error } = given;
  const valid = code && given.purpose === purpose && given.session === store.session && now() < until;
  return h("div.card.form", null,
    h("p", null, warning),
    error && notice("bad", error),
    valid && [h("pre.code", { "aria-label": "Code" }, code), h("small", null, `It is valid until ${date(until)}.`)],
    h("div.buttons", null,
      valid && button("Copy", () => navigator.clipboard.writeText(code), { kind: "primary" }),
      button(valid ? "Make a new code" : "Make a code", () => ask(purpose), { kind: valid ? undefined : "primary", role: "admin" }),
      valid && button("Withdraw", () => ask("none"), { role: "admin" })));
}

/**
 * Where the code of another machine is entered. It begins with that machine's host name.
 * @param {{name: string, code: string}} other @param {string} help
 */
export const codeField = (other, help) => field("Code", h("input", { name: "code", value: other.code, autocomplete: "off",
  spellcheck: "false", oninput: (/** @type {Event} */ event) => {
    const before = other.code.split(":")[0];
    other.code = valueOf(event).trim();
    if (!other.name || other.name === before) [other.name] = other.code.split(":");
    redraw();
  } }), help);
