// SPDX-License-Identifier: GPL-2.0-or-later
// Builds elements and updates the document in place. Text enters only as text nodes; nothing here parses HTML.

/** @typedef {import("./types.js").Child} Child */

const SVG_TAGS = new Set(["svg", "path"]);
const HANDLERS = ["onclick", "oninput", "onchange", "onsubmit"];

/**
 * @param {string} selector a tag with classes, such as "p.note"
 * @param {Record<string, any> | null} [attributes] false, null and undefined leave an attribute out
 * @param {Child[]} children
 * @returns {HTMLElement}
 */
export function h(selector, attributes, ...children) {
  const [tag, ...classes] = selector.split(".");
  /** @type {any} */
  const element = SVG_TAGS.has(tag)
    ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
  if (classes.length) element.setAttribute("class", classes.join(" "));
  for (const child of /** @type {any[]} */ (children).flat(8)) {
    if (child !== false && child !== null && child !== undefined && child !== "") element.append(child);
  }
  for (const [name, value] of Object.entries(attributes || {})) {
    if (value === false || value === null || value === undefined) continue;
    // The content security policy forbids the style attribute, but not the style object.
    if (name === "style") Object.assign(element.style, value);
    else if (HANDLERS.includes(name) || name === "value" || name === "checked") element[name] = value;
    else element.setAttribute(name, value === true ? "" : value);
  }
  return element;
}

/** @param {any} old @param {any} fresh */
function patchElement(old, fresh) {
  const { value, checked } = fresh;
  for (const name of old.getAttributeNames()) {
    // The user decides whether a <details> is open.
    if (!fresh.hasAttribute(name) && name !== "open") old.removeAttribute(name);
  }
  for (const name of fresh.getAttributeNames()) {
    if (name === "open" || old.getAttribute(name) === fresh.getAttribute(name)) continue;
    if (name === "style") old.style.cssText = fresh.style.cssText;
    else old.setAttribute(name, fresh.getAttribute(name));
  }
  for (const name of HANDLERS) {
    if (old[name] !== fresh[name]) old[name] = fresh[name];
  }
  patch(old, [...fresh.childNodes]);
  if (["INPUT", "TEXTAREA", "SELECT"].includes(old.nodeName) && !old.hasAttribute("data-free")) {
    if (old.value !== value) old.value = value;
    if (old.nodeName === "INPUT") old.checked = checked;
  }
}

/** @param {Node} node */
function identity(node) {
  if (!(node instanceof Element)) return node.nodeName;
  return [node.nodeName, node.nodeName === "DIV" ? node.classList[0] : "", node.getAttribute("data-key")].join();
}

/**
 * A node that is moved would lose the focus.
 * @param {Node} node @param {Node} parent @param {Node | null} before
 */
function place(node, parent, before) {
  const focused = document.activeElement;
  parent.insertBefore(node, before);
  if (focused instanceof HTMLElement && node.contains(focused)) focused.focus({ preventScroll: true });
}

/**
 * Makes the children of PARENT look like FRESH. Elements with the same tag and data-key are kept, and with them focus,
 * selection and scroll position. A <div> must also have the same first class. A field with data-free keeps what the user typed.
 * @param {Node} parent @param {Node[]} fresh
 */
export function patch(parent, fresh) {
  /** @type {Map<string, ChildNode[]>} */
  const spare = new Map();
  for (const node of parent.childNodes) {
    const same = spare.get(identity(node));
    if (same) same.push(node);
    else spare.set(identity(node), [node]);
  }
  const kept = fresh.map((node) => spare.get(identity(node))?.shift());
  for (const unused of [...spare.values()].flat()) unused.remove();
  let cursor = parent.firstChild;
  fresh.forEach((node, i) => {
    const old = kept[i];
    if (old instanceof Element) patchElement(old, node);
    else if (old && old.nodeValue !== node.nodeValue) old.nodeValue = node.nodeValue;
    if (old && old === cursor) cursor = old.nextSibling;
    else place(old || node, parent, cursor);
  });
}

/**
 * The value of the field in which an event happened.
 * @param {Event} event
 */
export const valueOf = (event) => /** @type {HTMLInputElement} */ (event.target).value;
