// SPDX-License-Identifier: GPL-2.0-or-later
// One pass through an assistant. The node turns the answers into questions and a plan; this carries the plan out. Nothing is drawn.
import { call } from "./api.js";
import { Draft } from "./config_draft.js";
import { redraw, refresh } from "./store.js";

/**
 * As "assistant" of the JSON schema has them.
 * @typedef {{name: string, label: string, help: string, choices?: [string, string][], other?: string, none?: string,
 *   optional: boolean, rare: boolean, secret: boolean, fallback: string, value: string, fault: string, advice: string}} Question
 * @typedef {{on: string, name: string, arguments: object, text?: string, undo?: string, saves?: boolean}} Step
 * @typedef {{subject: string, xml: string, policy?: string, checks: Step[], steps: Step[], starts_later: string[],
 *   next: {text: string, line: string}[]}} Plan
 * @typedef {{severity: string, title: string, cause: string, remedy: string}} Finding
 * @typedef {{version: number, xml: string}} Config
 */

export const STAGES = ["Describe", "Review", "Result"];
const TYPING_MS = 100;

/** @param {Finding} finding */
export const isFault = ({ severity }) => severity === "fault";

/** @param {Question[]} questions */
const faulty = (questions) => questions.filter(({ fault }) => fault);

export class Run {
  /** @param {string} task */
  constructor(task) {
    /** What the node gets beside the answers. */
    this.basis = { task, xml: "", inventory: {}, members: [""] };
    /** @type {Record<string, string>} */
    this.answers = {};
    /** @type {Set<string>} the questions whose answer is none of their choices */
    this.others = new Set();
    /** @type {{data?: Question[], error?: string}} */
    this.form = {};
    /** The request that the form is the answer to. */
    this.asked = "";
    this.asking = false;
    this.stage = STAGES[0];
    /** A missing answer is marked only after an attempt to go on. */
    this.tried = false;
    this.busy = false;
    this.error = "";
    this.note = "";
    /** @type {{plan: Plan, draft: Draft, questions: Question[], findings: Finding[]} | null} */
    this.reviewed = null;
    this.despiteFaults = false;
    /** How many steps have succeeded. A second try goes on from there. */
    this.done = 0;
    this.saved = false;
  }

  request() {
    const isSecret = (/** @type {string} */ key) => this.form.data?.some(({ name, secret }) => secret && name === key);
    return { ...this.basis,
      answers: Object.fromEntries(Object.entries(this.answers).map(([key, text]) => [key, isSecret(key) ? text : text.trim()])) };
  }

  /** Asks for the questions again if anything has changed. One request is under way at a time. */
  async updateForm() {
    if (this.asking || this.asked === JSON.stringify(this.request())) return;
    this.asking = true;
    await new Promise((resolve) => setTimeout(resolve, this.form.data ? TYPING_MS : 0));
    this.asked = JSON.stringify(this.request());
    this.form = await call("assistant", this.request())
      .then(({ questions }) => ({ data: questions }), ({ message }) => ({ ...this.form, error: message }));
    // A choice can go away, as a database does when another server is chosen.
    for (const { name, choices, value } of this.form.data || []) {
      const isGone = choices && !this.others.has(name) && !choices.some(([one]) => one === value);
      if (isGone && value === this.answers[name]) delete this.answers[name];
    }
    this.asking = false;
    redraw();
  }

  /** @param {string} stage where it stands once WORK has succeeded @param {() => Promise<unknown>} work */
  async advance(stage, work) {
    if (this.busy) return;
    Object.assign(this, { busy: true, error: "" });
    redraw();
    await work().then(() => (this.stage = stage), (error) => (this.error = error.message));
    this.busy = false;
    redraw();
  }

  /** @param {Step} step @param {Draft} draft @returns {Promise<{note?: string, findings?: Finding[]}>} */
  static query({ on, name, arguments: more }, draft) {
    return call("assistant/query", { ...more, on, name, xml: draft.text, base_version: draft.base })
      .catch(({ message }) => Promise.reject(new Error(`${on}: ${message}`)));
  }

  /** @param {Config} config */
  async prepare(config) {
    this.tried = true;
    /** @type {{questions: Question[], plan?: Plan}} */
    const { questions, plan } = await call("assistant", { ...this.request(), plan: true });
    if (!plan) throw new Error(`Correct these answers first: ${faulty(questions).map(({ label }) => label).join(", ")}.`);
    const draft = new Draft(config);
    draft.setText(plan.xml);
    // A node that cannot be probed is one more finding, which the user may accept.
    const results = await Promise.all(plan.checks.map((check) => Run.query(check, draft).catch((error) => {
      if (check.name !== "probe") throw error;
      const finding = { severity: "fault", title: "The probe has failed", cause: error.message, remedy: "go back, and try again" };
      return { note: "", findings: [finding] };
    })));
    Object.assign(this, { reviewed: { plan, draft, questions, findings: results.flatMap(({ findings }) => findings || []) },
      note: [...new Set(results.map(({ note }) => note).filter(Boolean))].join("\n"), done: 0, despiteFaults: false });
  }

  /**
   * The steps before the save take time and stop a server, so a version that came meanwhile must not block it.
   * @param {Question[]} seen
   */
  async rebuild(seen) {
    const { xml, version } = await call("config");
    const answers = Object.fromEntries(seen.map(({ name, value }) => [name, value || this.answers[name]]));
    const { questions, plan } = await call("assistant", { ...this.basis, xml, answers, plan: true });
    if (plan) return { text: plan.xml, base: version };
    throw new Error(`The configuration has changed meanwhile. ${faulty(questions)[0].fault} Go back, and correct that.`);
  }

  /** @param {{text: string, base: number}} draft */
  async save({ text, base }) {
    const { warning = "" } = await call("config/apply", { xml: text, base_version: base }).catch(({ status, message }) => {
      throw new Error(status ? message : "No answer came. Versions, in Configuration, shows whether the change was applied.");
    }).finally(refresh);
    Object.assign(this, { note: warning, saved: true });
  }

  /** @param {NonNullable<Run["reviewed"]>} reviewed */
  async apply({ plan, draft, questions }) {
    for (const step of plan.steps.slice(this.done)) {
      if (step.saves) await this.save(this.done ? await this.rebuild(questions) : draft);
      const fault = !step.saves && (await Run.query(step, draft)).findings?.find(isFault);
      if (fault && !this.despiteFaults) throw new Error(`${fault.title}: ${fault.cause}. To go on, ${fault.remedy}.`);
      this.done++;
      redraw();
    }
    // These may hold a password.
    Object.assign(this, { answers: {}, asked: "" });
    Object.assign(plan, { xml: "", steps: [] });
    Object.assign(draft, { text: "", root: null, selected: null });
  }
}
