// SPDX-License-Identifier: GPL-2.0-or-later
// A router's settings as blocks of keys, whether they stand in an lvs.cf or in an <lvs> element. An edit keeps comments and layout.
// The page does not parse lvs.cf: the server sends an outline, made by lvsd's parser.

/** @typedef {TextBlock | ElementBlock} Block @typedef {{text: string, key?: string, value?: string}} Line */
/** @typedef {{line: number, kind: "key" | "open" | "close", name: string, value: string}[]} Outline */

// Their value is one word, whatever it holds.
const TEXT_KEYS = /^(send|expect|send_program|check_(path|host|body)|heartbeat_key|rsh_command|\w+_cmd)$/;

/** @param {string} text */
function quote(text) {
  const mark = text.includes('"') && !text.includes("'") ? "'" : '"';
  return mark + text.replace(/\\.|[\\"]/g, (part) => (part === mark || part === "\\" ? `\\${part}` : part)) + mark;
}

/** @param {string} name */
const nameWord = (name) => (/^[\w.:-]+$/.test(name) ? name : quote(name));

/** @param {string} line */
const indentOf = (line) => line.match(/^[ \t]*/)?.[0] || "";

export class TextBlock {
  /** @param {string} kind "" for the file @param {string} name @param {string} head @param {() => void} changed */
  constructor(kind, name, head, changed) {
    this.kind = kind;
    this.name = name;
    this.head = head;
    this.tail = `${indentOf(head)}}`;
    this.changed = changed;
    /** @type {(Line | TextBlock)[]} */
    this.items = [];
  }

  /** @param {string} text @param {Outline} outline @param {() => void} changed */
  static of(text, outline, changed) {
    const open = [new TextBlock("", "", "", changed)];
    const statements = new Map(outline.map((statement) => [statement.line, statement]));
    for (const [i, line] of (text ? text.replace(/\n$/, "").split("\n") : []).entries()) {
      const [block, statement] = [open[0], statements.get(i + 1)];
      if (statement?.kind === "open") {
        open.unshift(new TextBlock(statement.name, statement.value, line, changed));
        block.items.push(open[0]);
      } else if (statement?.kind === "close") {
        block.tail = line;
        open.shift();
      } else block.items.push({ text: line, key: statement?.name, value: statement?.value });
    }
    return open[0];
  }

  /** @returns {string} */
  toString() {
    const body = this.items.map((item) => (item instanceof TextBlock ? item.toString() : `${item.text}\n`)).join("");
    return this.kind ? `${this.head}\n${body}${this.tail}\n` : body;
  }

  get indent() {
    const line = this.lines()[0];
    return line ? indentOf(line.text) : this.kind && `${indentOf(this.head)}    `;
  }

  get active() {
    return Number(this.get("active")) === 1;
  }

  lines() {
    return /** @type {Line[]} */ (this.items.filter((item) => !(item instanceof TextBlock) && item.key));
  }

  /** @returns {Record<string, string>} */
  values() {
    return Object.fromEntries(this.lines().map(({ key, value }) => [key, value]));
  }

  /** @param {string} key */
  get(key) {
    return this.values()[key] || "";
  }

  /**
   * A new key stands above the blocks: a server inherits only a port that is written above it.
   * @param {string} key @param {string} value
   */
  set(key, value) {
    // A file may have a gateway for each address family. The panel shows the last one.
    const old = this.lines().filter((line) => line.key === key).slice(/^nat_(router|nmask)$/.test(key) ? -1 : 0);
    const line = { key, value, text: `${this.indent}${key} = ${TEXT_KEYS.test(key) ? quote(value) : value.trim()}` };
    const end = this.items.findIndex((item) => item instanceof TextBlock);
    const above = this.lines().filter((other) => end < 0 || this.items.indexOf(other) < end).pop();
    const place = old.length ? old[old.length - 1] : above;
    if (value) this.items.splice(place ? this.items.indexOf(place) + 1 : 0, 0, line);
    this.items = this.items.filter((item) => !old.some((gone) => gone === item));
    this.changed();
  }

  /** @param {string} name */
  rename(name) {
    this.name = name;
    this.head = `${indentOf(this.head)}${this.kind} ${nameWord(name)} {`;
    this.changed();
  }

  /** @param {string} kind */
  blocks(kind) {
    return /** @type {TextBlock[]} */ (this.items.filter((item) => item instanceof TextBlock && item.kind === kind));
  }

  /** @param {string} kind @param {string} name */
  add(kind, name) {
    const block = new TextBlock(kind, name, `${this.indent}${kind} ${nameWord(name)} {`, this.changed);
    this.items.push(block);
    block.set("active", "1");
    return block;
  }

  /** @param {Block} block */
  remove(block) {
    this.items = this.items.filter((item) => item !== block);
    this.changed();
  }
}

/** The keys of <lvs> itself are the attributes of its <router>. */
export class ElementBlock {
  /** @param {import("./config_draft.js").Draft} draft @param {Element} element */
  constructor(draft, element) {
    this.draft = draft;
    this.element = element;
  }

  get name() {
    return this.element.getAttribute("name") || "";
  }

  get active() {
    return this.get("active") !== "0";
  }

  get holder() {
    return this.element.tagName === "lvs" ? this.element.querySelector(":scope > router") : this.element;
  }

  /** @returns {Record<string, string>} */
  values() {
    return Object.fromEntries([...this.holder?.attributes || []].filter(({ name }) => name !== "name").map(({ name, value }) => [name, value]));
  }

  /** @param {string} key */
  get(key) {
    return this.holder?.getAttribute(key) || "";
  }

  /** @param {string} key @param {string} value */
  set(key, value) {
    if (value) (this.holder || this.draft.append(this.element, "router")).setAttribute(key, value);
    else this.holder?.removeAttribute(key);
    this.draft.commit();
  }

  /** @param {string} name */
  rename(name) {
    this.set("name", name);
  }

  /** @param {string} kind @returns {ElementBlock[]} */
  blocks(kind) {
    return [...this.element.children].filter((child) => child.tagName === kind).map((child) => new ElementBlock(this.draft, child));
  }

  /** @param {string} kind @param {string} name */
  add(kind, name) {
    const block = new ElementBlock(this.draft, this.draft.append(this.element, kind));
    block.rename(name);
    return block;
  }

  /** @param {Block} block */
  remove(block) {
    if (block instanceof ElementBlock) this.draft.remove(block.element);
  }
}

/**
 * Every key and block that differs. Blocks are told apart by their names.
 * @param {Block | undefined} from @param {Block | undefined} to @param {string} [where]
 * @returns {{path: string, kind: string, was?: string, is?: string}[]}
 */
export function difference(from, to, where = "") {
  if (!to) return [{ path: where.slice(0, -3), kind: "-" }];
  const [before, after] = [from?.values() || {}, to.values()];
  const keys = from ? [...new Set([...Object.keys(before), ...Object.keys(after)])].filter((key) => before[key] !== after[key]) : [];
  return [
    ...from ? [] : [{ path: where.slice(0, -3), kind: "+", is: Object.entries(after).map((pair) => pair.join(" = ")).join(", ") }],
    ...keys.map((key) => ({ path: where + key, was: before[key], is: after[key], kind: !(key in before) && "+" || !(key in after) && "-" || "~" })),
    ...["virtual", "failover", "server", "track"].flatMap((kind) => {
      const [old, fresh] = [from, to].map((block) => new Map(block?.blocks(kind).map((child) => [child.name, child])));
      return [...new Set([...old.keys(), ...fresh.keys()])]
        .flatMap((name) => difference(old.get(name), fresh.get(name), `${where}${kind} ${name} / `));
    })];
}
