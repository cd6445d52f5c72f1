// SPDX-License-Identifier: GPL-2.0-or-later
// The control of a secret. One that is set changes only after Change or Remove: an empty field never deletes it.
import { h, valueOf } from "./dom.js";
import { redraw, refusal, store } from "./store.js";
import { button } from "./widgets.js";

/**
 * `kept` is what the attribute held when its field first showed, and `typed` is null until Change is pressed.
 * @type {WeakMap<Element, Map<string, {kept: string | null, typed: string | null}>>}
 */
const secrets = new WeakMap();

/** @param {Element} element @param {string} name */
function secretOf(element, name) {
  const all = secrets.get(element) || new Map();
  const kept = element.getAttribute(name);
  if (!all.has(name)) all.set(name, { kept, typed: kept === null ? "" : null });
  secrets.set(element, all);
  return all.get(name);
}

/**
 * @param {import("./config_draft.js").Draft} draft @param {Element} element
 * @param {import("./config_schema.js").Attribute} attribute @param {string} label
 */
export function secretControl(draft, element, { name, fallback, locked }, label) {
  const secret = secretOf(element, name);
  const { kept, typed } = secret;
  const removed = kept !== null && !element.hasAttribute(name);
  const write = (/** @type {string | null} */ value, /** @type {string | null} */ shown) => {
    secret.typed = shown;
    if (value === element.getAttribute(name)) return redraw();
    if (value === null) element.removeAttribute(name);
    else element.setAttribute(name, value);
    return draft.commit();
  };
  const change = (/** @type {Event=} */ event) => {
    const input = /** @type {Element} */ (event?.target).parentElement?.querySelector("input");
    write(kept, "");
    input?.removeAttribute("readonly");
    input?.focus();
  };
  const placeholder = kept === null ? fallback : removed && "will be removed" || typed === null && "set" || "new value";
  const admin = { role: "admin" };
  return h("div.line.secret", null,
    h("input", { name, type: "password", autocomplete: "new-password", "aria-label": label, value: typed || "", placeholder,
      readonly: typed === null || locked || Boolean(refusal("admin")),
      oninput: (/** @type {Event} */ event) => write(valueOf(event) || kept, valueOf(event)) }),
    kept !== null && store.session?.role === "admin" && (removed || typed !== null
      ? button("Keep the old one", () => write(kept, null), admin)
      : [button("Change", change, admin), button("Remove", () => write(null, null), admin)]));
}
