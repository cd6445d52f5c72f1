// SPDX-License-Identifier: GPL-2.0-or-later
// The draft of cluster.conf. Its text is the truth; forms change the parsed document, which then becomes the text.
import { call } from "./api.js";
import { redraw } from "./store.js";

/** @typedef {{findings: {valid: boolean, findings: import("./types.js").Finding[]}, difference: import("./types.js").Difference | null}} Check */

const TYPING_MS = 300;

export class Draft {
  /** @param {{version: number, xml: string}} config the version in force */
  constructor({ version, xml }) {
    /** The version that the edit began from. The server refuses the draft if another one is in force. */
    this.base = version;
    this.original = xml;
    this.text = xml;
    /**
     * The server's answer for exactly this text and base.
     * @type {{data?: Check, error?: string}}
     */
    this.check = {};
    this.timer = 0;
    this.root = this.parse();
    /** @type {Element | null} */
    this.selected = this.root;
  }

  get changed() {
    return this.text !== this.original;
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

  /** Takes over a change of the parsed document. Comments stay. */
  commit() {
    const nodes = [...this.root?.ownerDocument.childNodes || []].map((node) => new XMLSerializer().serializeToString(node));
    this.text = `${[...this.text.match(/^<\?xml .*?\?>/) || [], ...nodes].join("\n")}\n`;
    this.askCheck();
  }

  askCheck() {
    const mine = {};
    this.check = mine;
    clearTimeout(this.timer);
    this.timer = setTimeout(async () => {
      Object.assign(mine, await call("config/check", { xml: this.text, base_version: this.base })
        .then((data) => ({ data }), (error) => ({ error: error.message })));
      redraw();
    }, TYPING_MS);
    redraw();
  }

  /**
   * Adds a child on a line of its own, after the last one of its kind.
   * @param {Element} parent
   * @param {string} name
   */
  add(parent, name) {
    const indent = (/** @type {Element} */ element) => element.previousSibling?.nodeValue?.match(/\n[ \t]*$/)?.[0] || "\n";
    const child = parent.ownerDocument.createElementNS(null, name);
    const sibling = [...parent.children].filter((e) => e.tagName === name).pop() || parent.lastElementChild;
    if (sibling) sibling.after(indent(sibling), child);
    else parent.append(`${indent(parent)}  `, child, indent(parent));
    this.selected = child;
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
