// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog of every action: its dry run and command first, then its progress, then its result.
import { call } from "./api.js";
import { h, patch, valueOf } from "./dom.js";
import { moveSteps, moveTitle } from "./moves.js";
import { refresh } from "./store.js";
import { button, field, loaded, notice } from "./widgets.js";

/**
 * @typedef {object} Action
 * @property {string} verb the label of the button
 * @property {string} subject
 * @property {Record<string, string>} request
 * @property {string} [warning]
 * @property {string | true} [confirm] a name that the user must type; true for that of the chosen node
 * @property {boolean} [needsNode]
 * @property {{name: string, label: string, hint: string}[]} [inputs]
 * @property {{name: string, fits: boolean, why: string}[]} [nodes] the choice for request.node
 */

const dialog = /** @type {HTMLDialogElement} */ (document.getElementById("dialog"));
const TYPING_MS = 300;
const ANY_NODE = { name: "", fits: true, why: "the dry run below shows which" };

/** @param {any} answer */
function dryRun({ ok, command, output, result, warning }) {
  return [
    warning && notice("warn", warning),
    !ok && notice("bad", result?.why || result?.answer || output),
    ok && result?.moves?.length === 0 && h("p", null, "No service would start, stop or move."),
    result?.moves?.map((/** @type {any} */ move) => [h("h3", null, moveTitle(move)), moveSteps(move)]),
    ok && !result && output && h("pre", null, output),
    h("pre.command", { "aria-label": "Command" }, command),
  ];
}

class ActionDialog {
  /** @param {Action} action */
  constructor(action) {
    this.action = action;
    this.request = { ...action.request };
    /** @type {{data?: any, error?: string}} */
    this.preview = {};
    /** @type {{ok: boolean, output: string, effect?: string, warning?: string} | null} */
    this.result = null;
    this.running = false;
    this.typed = "";
    this.timer = 0;
  }

  /** The request without the fields that were left empty. */
  body() {
    return Object.fromEntries(Object.entries(this.request).filter(([, value]) => value !== ""));
  }

  get confirm() {
    return this.action.confirm === true ? this.request.node : this.action.confirm;
  }

  incomplete() {
    if (this.action.needsNode) return !this.request.node;
    return Boolean(this.action.inputs?.some(({ name }) => name !== "reason" && !this.request[name]));
  }

  /** @param {number} delay */
  askDryRun(delay) {
    const mine = {};
    this.preview = mine;
    clearTimeout(this.timer);
    this.draw();
    if (this.incomplete()) return;
    this.timer = setTimeout(async () => {
      Object.assign(mine, await call("action", { ...this.body(), dry_run: true })
        .then((data) => ({ data }), (error) => ({ error: error.message })));
      this.draw();
    }, delay);
  }

  async run() {
    if (this.running) return;
    this.running = true;
    this.draw();
    const request = { ...this.body(), confirm: this.typed || undefined, dry_run: false, once: crypto.randomUUID() };
    this.result = await call("action", request).catch((error) => ({ ok: false,
      output: error.status ? error.message : "No answer came. The command may have run: look at the state before you repeat it." }));
    refresh();
    this.draw();
  }

  form() {
    const { action: { warning, nodes, inputs }, confirm } = this;
    const set = (/** @type {string} */ name, /** @type {string} */ value, /** @type {number} */ delay) => {
      this.request[name] = value;
      this.askDryRun(delay);
    };
    return [
      warning && notice("warn", warning),
      nodes && h("fieldset", null, h("legend", null, "Node"),
        [...this.action.needsNode ? [] : [ANY_NODE], ...nodes].map(({ name, fits, why }) =>
          h(fits ? "label.choice" : "label.choice.dim", null,
            h("input", { type: "radio", name: "node", disabled: !fits, checked: name === (this.request.node || ""),
              onchange: () => set("node", name, 0) }),
            h("b", null, name || "Any"), h("small", null, why)))),
      inputs?.map(({ name, label, hint }) => field(label, h("input", { name, value: this.request[name] || "",
        oninput: (/** @type {Event} */ event) => set(name, valueOf(event), TYPING_MS) }), hint)),
      h("div", { "aria-live": "polite" }, !this.incomplete() && loaded(this.preview, dryRun)),
      confirm && field(`Type ${confirm} to confirm`, h("input", { name: "confirm", autocomplete: "off", value: this.typed,
        oninput: (/** @type {Event} */ event) => {
          this.typed = valueOf(event);
          this.draw();
        } })),
    ];
  }

  outcome() {
    if (!this.result) return notice("busy", "The command runs. It goes on if you close this dialog.");
    const { ok, output, effect, warning } = this.result;
    const failure = effect ? "The command has run, but has not had its full effect." : "The command did not succeed.";
    return [notice(ok ? "ok" : "bad", ok ? "Done." : failure, effect && h("p.lines", null, effect.trim())),
      warning && notice("warn", h("p.lines", null, warning.trim())), output && h("pre", null, output)];
  }

  draw() {
    if (shown !== this) return;
    const { action: { verb, subject }, confirm } = this;
    const off = !this.preview.data?.ok && "The dry run has not succeeded." ||
      Boolean(confirm) && this.typed !== confirm && `Type ${confirm} first.`;
    patch(dialog, [
      h("h2.name", { id: "dialog-title" }, `${verb} ${subject}`),
      h("div.body", null, this.running ? this.outcome() : this.form()),
      h("div.buttons", null, button(this.running ? "Close" : "Cancel", () => dialog.close()),
        !this.running && button(verb, () => this.run(), { kind: confirm ? "danger" : "primary", role: "operator", off })),
    ]);
    if (this.running) dialog.querySelector("button")?.focus();
  }
}

/** @type {ActionDialog | null} */
let shown = null;

/** @param {Action} action */
export function openAction(action) {
  shown = new ActionDialog(action);
  dialog.replaceChildren();
  shown.askDryRun(0);
  dialog.showModal();
}

/** @param {Action} action @param {Parameters<typeof button>[2]} [options] */
export const actionButton = (action, options) => button(action.verb, () => openAction(action), { role: "operator", ...options });
