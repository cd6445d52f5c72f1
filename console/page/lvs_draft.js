// SPDX-License-Identifier: GPL-2.0-or-later
// The draft of a router: of its lvs.cf, or of its <lvs> in cluster.conf. Both offer the same to the panels.
import { ApiError, call } from "./api.js";
import { Checked, Draft } from "./config_draft.js";
import { ElementBlock, TextBlock } from "./lvs_blocks.js";
import { routersOf } from "./model.js";
import { store } from "./store.js";

/**
 * @typedef {import("./lvs_blocks.js").Outline | null} Outline
 * @typedef {FileDraft | ElementDraft} RouterDraft
 * @typedef {{node: string, file: string, digest: string, xml: string, warning: string}} Origin one node's lvs.cf as an element
 */

// pulse reads these at its start only.
const PAIR_KEYS = ["primary", "primary_private", "backup", "backup_private", "backup_active", "keepalive", "deadtime", "heartbeat_port",
  "heartbeat_key", "monitor_links", "failback", "active_cmd", "inactive_cmd", "shell_commands", "fault_cmd", "exit_cmd",
  "failback_delay"];

/** @param {Element | null} root of cluster.conf */
export const lvsElements = (root) => [...root?.querySelectorAll("rm lvs[name]") || []];

/** @param {string} router @param {string} node */
export const originPath = (router, node) => `lvs/element?router=${encodeURIComponent(router)}&on=${encodeURIComponent(node)}`;

/** @param {Draft} draft @param {string} router */
const elementOf = (draft, router) => lvsElements(draft.root).filter((e) => e.getAttribute("name") === router)[0];

/** @param {Element} element @returns {import("./config_draft.js").Tree} */
const treeOf = (element) =>
  [element.tagName, Object.fromEntries([...element.attributes].map(({ name, value }) => [name, value])), ...[...element.children].map(treeOf)];

/**
 * cluster.conf with the content of the router's file in place of its path.
 * @param {{version: number, xml: string}} config @param {string} router @param {Origin} origin
 */
function withFile(config, router, origin) {
  const draft = new Draft(config);
  const element = elementOf(draft, router);
  element.removeAttribute("file");
  for (const part of new DOMParser().parseFromString(origin.xml, "application/xml").documentElement.children) draft.build(element, treeOf(part));
  return { version: config.version, xml: draft.serialize() };
}

export class FileDraft extends Checked {
  /** @param {string} router @param {{file: string, text: string, digest: string, outline: Outline}} file */
  constructor(router, { file, text, digest, outline }) {
    super(text);
    this.router = router;
    this.place = file;
    this.base = digest;
    /** @type {Origin | undefined} */
    this.origin = undefined;
    this.before = this.blocksOf(outline);
    this.top = this.blocksOf(outline);
  }

  /** @param {Outline} outline of the present text @returns {TextBlock | null} */
  blocksOf(outline) {
    return outline && TextBlock.of(this.text, outline, () => {
      this.text = String(this.top);
      this.askCheck();
    });
  }

  /** @param {string} text */
  setText(text) {
    this.text = text;
    this.top = null;
    this.askCheck();
  }

  async ask() {
    const { text } = this;
    const check = await call("lvs/check", { router: this.router, text });
    if (!this.top && text === this.text) this.top = this.blocksOf(check.outline);
    return check;
  }

  async apply() {
    const { file, reloaded, warning } = await call("lvs/apply", { router: this.router, text: this.text, digest: this.base });
    const waiting = store.state?.pulse ? PAIR_KEYS.filter((key) => this.before?.get(key) !== this.top?.get(key)) : [];
    const rest = waiting.length ? ` Not in force until pulse restarts on both machines: ${waiting.join(", ")}.` : "";
    return { done: `${file} is written${reloaded ? ", and the router has taken it over" : ""}.${rest}`, warning };
  }
}

export class ElementDraft extends Draft {
  /** @param {string} router @param {{version: number, xml: string}} inForce @param {Origin} [origin] of a router that is still in a file */
  constructor(router, inForce, origin) {
    const config = origin ? withFile(inForce, router, origin) : inForce;
    super(config);
    const top = (/** @type {Draft} */ draft) => new ElementBlock(draft, elementOf(draft, router));
    this.router = router;
    this.origin = origin;
    this.place = "cluster.conf";
    this.before = top(new Draft(config));
    this.top = top(this);
  }

  /** ccsd knows the form of the elements, and lvsd whether they make a router. */
  async ask() {
    const on = store.state && routersOf(store.state).find(({ name }) => name === this.router)?.node;
    const request = { router: this.router, xml: `<rm>${new XMLSerializer().serializeToString(this.top.element)}</rm>` };
    // Only the router's node knows the effect. Any node can say whether the draft is valid.
    const [{ findings: conf }, lvs] =
      await Promise.all([super.ask(), call("lvs/check", { ...request, on }).catch(() => call("lvs/check", request))]);
    const errors = conf.findings.filter((/** @type {import("./types.js").Finding} */ finding) => finding.severity === "error");
    return { ...lvs, valid: lvs.valid && conf.valid,
      findings: [...errors.map((/** @type {any} */ { line, message }) => `cluster.conf:${line}: ${message}`), lvs.findings].join("\n") };
  }

  async apply() {
    const { origin } = this;
    if (origin && (await call(originPath(this.router, origin.node))).digest !== origin.digest) {
      throw new ApiError(409, `${origin.file} on ${origin.node} was changed while you edited it. Nothing was written.`);
    }
    const { version, warning = "" } = await call("config/apply", { xml: this.text, base_version: this.base });
    return { done: `Version ${version} of cluster.conf is applied.${warning ? "" : " The router takes it over as a reload."}`, warning };
  }
}
