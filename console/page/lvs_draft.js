// SPDX-License-Identifier: GPL-2.0-or-later
// The draft of a router: of its lvs.cf, or of its <lvs> in cluster.conf. Both offer the same to the panels.
import { call } from "./api.js";
import { Checked, Draft } from "./config_draft.js";
import { ElementBlock, TextBlock } from "./lvs_blocks.js";
import { store } from "./store.js";

/** @typedef {FileDraft | ElementDraft} RouterDraft */

// pulse reads these at its start only.
const PAIR_KEYS = ["primary", "primary_private", "backup", "backup_private", "backup_active", "keepalive", "deadtime", "heartbeat_port",
  "heartbeat_key", "monitor_links", "failback", "active_cmd", "inactive_cmd"];

/** @param {Element | null} root of cluster.conf */
export const lvsElements = (root) => [...root?.querySelectorAll("rm lvs[name]") || []];

export class FileDraft extends Checked {
  /** @param {string} router @param {{file: string, text: string, digest: string}} file */
  constructor(router, { file, text, digest }) {
    super(text);
    this.router = router;
    this.place = file;
    this.base = digest;
    this.before = this.parse();
    this.top = this.parse();
  }

  /** @returns {TextBlock | null} */
  parse() {
    return TextBlock.parse(this.text, () => {
      this.text = String(this.top);
      this.askCheck();
    });
  }

  /** @param {string} text */
  setText(text) {
    this.text = text;
    this.top = this.parse();
    this.askCheck();
  }

  ask() {
    return call("lvs/check", { router: this.router, text: this.text });
  }

  async apply() {
    const { file, reloaded, warning } = await call("lvs/apply", { router: this.router, text: this.text, digest: this.base });
    const waiting = store.state?.pulse ? PAIR_KEYS.filter((key) => this.before?.get(key) !== this.top?.get(key)) : [];
    const rest = waiting.length ? ` Not in force until pulse restarts on both machines: ${waiting.join(", ")}.` : "";
    return { done: `${file} is written${reloaded ? ", and the router has taken it over" : ""}.${rest}`, warning };
  }
}

export class ElementDraft extends Draft {
  /** @param {string} router @param {{version: number, xml: string}} config */
  constructor(router, config) {
    super(config);
    const top = (/** @type {Draft} */ draft) =>
      new ElementBlock(draft, lvsElements(draft.root).filter((e) => e.getAttribute("name") === router)[0]);
    this.router = router;
    this.place = "cluster.conf";
    this.before = top(new Draft(config));
    this.top = top(this);
  }

  /** ccsd knows the form of the elements, and lvsd whether they make a router. */
  async ask() {
    const [{ findings: conf }, lvs] = await Promise.all([super.ask(), call("lvs/check", { router: this.router, xml: this.text })]);
    const errors = conf.findings.filter((/** @type {import("./types.js").Finding} */ finding) => finding.severity === "error");
    return { ...lvs, valid: lvs.valid && conf.valid,
      findings: [...errors.map((/** @type {any} */ { line, message }) => `cluster.conf:${line}: ${message}`), lvs.findings].join("\n") };
  }

  async apply() {
    const { version, warning = "" } = await call("config/apply", { xml: this.text, base_version: this.base });
    return { done: `Version ${version} of cluster.conf is applied. The router takes it over as a reload.`, warning };
  }
}
