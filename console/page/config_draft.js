// SPDX-License-Identifier: GPL-2.0-or-later
// The draft of cluster.conf. Its text is the truth; forms change the parsed document, which then becomes the text.
import { call } from "./api.js";
import { redraw } from "./store.js";

/** @typedef {{findings: {valid: boolean, findings: import("./types.js").Finding[]}, difference: import("./types.js").Difference | null}} Check */

/** @typedef {[string, Record<string, string | false | null | undefined>, ...any[]]} Tree a tag, its attributes, and the trees in it */

const TYPING_MS = 300;

/** A text under edit, which the server checks after each change. */
export class Checked {
  /** @param {string} text */
  constructor(text) {
    this.original = text;
    this.text = text;
    /**
     * The server's answer for exactly this text.
     * @type {{data?: any, error?: string}}
     */
    this.check = {};
    this.timer = 0;
  }

  get changed() {
    return this.text !== this.original;
  }

  askCheck() {
    const mine = {};
    this.check = mine;
    clearTimeout(this.timer);
    this.timer = setTimeout(async () => {
      // @ts-expect-error: each kind of draft has its own ask()
      Object.assign(mine, await this.ask().then((data) => ({ data }), (error) => ({ error: error.message })));
      redraw();
    }, TYPING_MS);
    redraw();
  }
}

export class Draft extends Checked {
  /** @param {{version: number, xml: string}} config the version in force */
  constructor({ version, xml }) {
    super(xml);
    /** The version that the edit began from. The server refuses the draft if another one is in force. */
    this.base = version;
    this.root = this.parse();
    /** @type {Element | null} */
    this.selected = this.root;
  }

  /**
   * The root element, or null if the text is not well-formed.
   * @returns {Element | null}
   */
  parse() {
    const parsed = new DOMParser().parseFromString(this.text, "application/xml");
    return parsed.querySelector("parsererror") ? null : parsed.documentElement;
  }

  /** @param {string} text */
  setText(text) {
    this.text = text;
    this.root = this.parse();
    this.selected = this.root;
    this.askCheck();
  }

  /**
   * The parsed document as text. Comments stay.
   * @returns {string}
   */
  serialize() {
    const nodes = [...this.root?.ownerDocument.childNodes || []].map((node) => new XMLSerializer().serializeToString(node));
    return `${[...this.text.match(/^<\?xml .*?\?>/) || [], ...nodes].join("\n")}\n`;
  }

  /** Takes over a change of the parsed document. */
  commit() {
    this.text = this.serialize();
    this.askCheck();
  }

  /**
   * Maintenance mode is no part of a rollback.
   * @param {string | null} value of the attribute
   */
  setMaintenance(value) {
    const rm = this.root?.querySelector(":scope > rm");
    if (!this.root || (rm?.getAttribute("maintenance") ?? null) === value) return;
    if (value === null) rm?.removeAttribute("maintenance");
    else (rm || this.append(this.root, "rm")).setAttribute("maintenance", value);
    this.commit();
  }

  ask() {
    return call("config/check", { xml: this.text, base_version: this.base });
  }

  /**
   * Adds a child on a line of its own, after the last one of its kind.
   * @param {Element} parent
   * @param {string} name
   */
  append(parent, name) {
    const indent = (/** @type {Element} */ element) => element.previousSibling?.nodeValue?.match(/\n[ \t]*$/)?.[0] || "\n";
    const child = parent.ownerDocument.createElementNS(null, name);
    const sibling = [...parent.children].filter((e) => e.tagName === name).pop() || parent.lastElementChild;
    if (sibling) sibling.after(indent(sibling), child);
    else parent.append(`${indent(parent)}  `, child, indent(parent));
    return child;
  }

  /**
   * Appends a whole tree, without its empty attributes. The caller commits.
   * @param {Element} parent @param {Tree} tree
   */
  build(parent, [tag, attributes, ...children]) {
    const element = this.append(parent, tag);
    for (const [name, value] of Object.entries(attributes)) {
      if (value) element.setAttribute(name, value);
    }
    for (const child of children) this.build(element, child);
  }

  /** @param {Element} parent @param {string} name */
  add(parent, name) {
    this.selected = this.append(parent, name);
    this.commit();
  }

  /** @param {Element} element */
  remove(element) {
    this.selected = element.parentElement;
    const before = element.previousSibling;
    if (before instanceof Text && !before.data.trim()) before.remove();
    element.remove();
    this.commit();
  }

  /**
   * Swaps an element with the one before it.
   * @param {Element} element
   */
  moveUp(element) {
    const [other, next] = [element.previousElementSibling, element.nextSibling];
    if (!other) return;
    other.replaceWith(element);
    element.parentElement?.insertBefore(other, next);
    this.commit();
  }

  /**
   * The element that a finding is about: the last one of its name that begins on its line or before.
   * @param {import("./types.js").Finding} finding
   */
  elementOf({ line, element }) {
    if (!element || !this.root) return undefined;
    const head = this.text.split("\n", line).join("\n").replace(/<!--[^]*?(-->|$)/g, "");
    const begun = [...head.matchAll(/<([\w.:-]+)/g)].filter((match) => match[1] === element).length;
    return this.root.ownerDocument.getElementsByTagName(element)[begun - 1];
  }
}
