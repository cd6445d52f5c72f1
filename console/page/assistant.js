// SPDX-License-Identifier: GPL-2.0-or-later
// The assistants of assistant_tasks.js, at #/new and #/new/TASK: questions, review, and the result. #/new/fencing/NODE names the node.
import { call } from "./api.js";
import { inventoryOf } from "./assistant_offers.js";
import { TASKS } from "./assistant_tasks.js";
import { Draft } from "./config_draft.js";
import { review } from "./config_review.js";
import { h, valueOf } from "./dom.js";
import { shortName } from "./format.js";
import { isRunning, link, placeOf, reasonOf, serviceStatus, servicesOf } from "./model.js";
import { copies } from "./service_panel.js";
import { query, redraw, refresh, refusal, store } from "./store.js";
import { button, facts, field, heading, loaded, mark, notice } from "./widgets.js";

/**
 * @typedef {import("./assistant_tasks.js").Context} Context
 * @typedef {import("./assistant_tasks.js").Question} Question
 * @typedef {import("./assistant_tasks.js").Task} Task
 * @typedef {import("./types.js").State} State
 * @typedef {{version: number, xml: string}} Config
 * @typedef {{question: Question, choices: [string, string][], fallback: string, fault: string, advice: string}} Row
 */

const STAGES = ["Describe", "Review", "Result"];
// No device, unit or image has this name.
const OTHER = "(other)";

/** One pass through an assistant. */
class Run {
  constructor() {
    /** @type {Record<string, string>} */
    this.answers = {};
    /** @type {Set<string>} the questions whose answer is none of their choices */
    this.others = new Set();
    this.stage = STAGES[0];
    /** A missing answer is marked only after an attempt to go on. */
    this.tried = false;
    this.busy = false;
    this.error = "";
    this.note = "";
    this.subject = "";
    /** @type {Draft | null} */
    this.draft = null;
    /** @type {import("./assistant_tasks.js").Step[]} */
    this.steps = [];
    /** How many steps have succeeded. A second try goes on from there. */
    this.done = 0;
    this.saved = false;
    /** @type {[string, string][]} the answers as the review repeats them */
    this.summary = [];
    /** @type {string[]} */
    this.advice = [];
    /** @type {[string, string?][]} */
    this.next = [];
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

  /** @param {Task} task @param {Context} c @param {Config} config */
  async prepare(task, c, config) {
    const draft = new Draft(config);
    const rows = answer(task, this, c).filter(({ question }) => c.v[question.name] && !question.secret);
    this.summary = rows.map(({ question: { name, label }, choices }) => [label, choices.find(([value]) => value === c.v[name])?.[1] || c.v[name]]);
    this.advice = rows.map(({ advice }) => advice).filter(Boolean);
    this.subject = task.build(c, draft);
    draft.commit();
    this.note = await task.test?.run(c, draft) || "";
    const save = { text: "Save the configuration on all nodes.",
      run: async () => this.save(this.done ? await this.rebuild(task, c) : draft) };
    Object.assign(this, { draft, steps: task.steps?.(c, save) || [save], done: 0, next: task.next?.(c) || [] });
  }

  /**
   * The steps before the save take time and stop a server, so a version that came meanwhile must not block it.
   * @param {Task} task @param {Context} c
   */
  async rebuild(task, c) {
    const config = await call("config");
    const now = { ...c, root: /** @type {Element} */ (new Draft(config).root) };
    const fault = task.questions.map((question) => c.v[question.name] && question.fault?.(c.v[question.name], now)).find(Boolean);
    if (fault) throw new Error(`The configuration has changed meanwhile. ${fault} Go back, and correct that.`);
    const draft = new Draft(config);
    task.build(now, draft);
    draft.text = draft.serialize();
    return draft;
  }

  async apply() {
    for (const step of this.steps.slice(this.done)) {
      await step.run();
      this.done++;
      redraw();
    }
    Object.assign(this, { answers: {}, draft: null, steps: [] });
  }

  /** @param {Draft} draft */
  async save(draft) {
    const { warning = "" } = await call("config/apply", { xml: draft.text, base_version: draft.base }).catch(({ status, message }) => {
      throw new Error(status ? message : "No answer came. Look at Versions, in Configuration, to see whether the change was applied.");
    }).finally(refresh);
    Object.assign(this, { note: warning, saved: true });
  }
}

/** @type {Map<string, Run>} by user and address: the answers outlast a look at another screen */
const runs = new Map();
/** @type {WeakMap<Config, Element>} */
const parsed = new WeakMap();

addEventListener("beforeunload", (event) => [...runs.values()].some(({ busy }) => busy) && event.preventDefault());
addEventListener("hashchange", () => {
  for (const [key, run] of runs) if (run.saved && !run.busy) runs.delete(key);
}, { capture: true });

/**
 * Goes through the questions in order, and fills c.v.
 * @param {Task} task @param {Run} run @param {Context} c @returns {Row[]}
 */
function answer(task, run, c) {
  return task.questions.flatMap((question) => {
    const { name, when, optional, secret, other } = question;
    c.v[name] = c.v[name] || "";
    if (when && !when(c)) return [];
    const [choices, fallback] = [question.choices?.(c) || [], question.fallback?.(c) || ""];
    const given = secret ? run.answers[name] : run.answers[name]?.trim();
    // A choice can go away, as a database does when another server is chosen.
    const isFree = !question.choices || run.others.has(name) || other && !choices.length && !optional;
    const value = (isFree || choices.some(([one]) => one === given)) && given || fallback;
    c.v[name] = value;
    const fault = value ? question.fault?.(value, c) : !optional && "This is needed.";
    return [{ question, choices, fallback, fault: fault || "", advice: value && !fault && question.advice?.(value, c) || "" }];
  });
}

/** @param {Run} run @param {Context} c @param {Row} row */
function questionField(run, c, { question, choices, fallback, fault, advice }) {
  const { name, label, help, other, none, optional, secret } = question;
  const hasList = choices.length > 0 || Boolean(none) || Boolean(question.choices && !other);
  const isOther = !hasList || run.others.has(name);
  const typing = document.activeElement?.matches(`input[name=${name}]`);
  const shownFault = (run.tried || c.v[name] && !typing) && fault;
  const set = (/** @type {string} */ value) => {
    run.answers[name] = value;
    run.error = "";
    redraw();
  };
  const onchange = (/** @type {Event} */ event) => {
    if (valueOf(event) === OTHER) run.others.add(name);
    else run.others.delete(name);
    set(run.others.has(name) ? "" : valueOf(event));
  };
  return field(optional && !none ? `${label} (optional)` : label, [
    hasList && h("select", { name, onchange, value: isOther ? OTHER : c.v[name], "aria-invalid": shownFault && !isOther ? "true" : null },
      !fallback && new Option(none || "Choose…", ""), choices.map(([value, text]) => new Option(text, value)), other && new Option(other, OTHER)),
    isOther && h("input", { name, value: run.answers[name] || "", placeholder: fallback, type: secret ? "password" : "text", spellcheck: "false",
      autocomplete: secret ? "new-password" : "off", "aria-label": label, "aria-invalid": shownFault ? "true" : null, onchange: redraw,
      oninput: (/** @type {Event} */ event) => set(valueOf(event)) }),
    shownFault && h("small.fault", { role: "alert" }, shownFault),
    advice && h("small.advice", null, advice),
  ], typeof help === "string" ? help : help(c), name);
}

/** @param {State} state @param {Task} task @param {Run} run @param {Config} config */
function describe(state, task, run, config) {
  const inventories = task.needs.map((kind) => inventoryOf(state, kind));
  if (inventories.some(({ waiting }) => waiting)) return loaded({}, () => null);
  const root = parsed.get(config) || /** @type {Element} */ (new Draft(config).root);
  parsed.set(config, root);
  /** @type {Context} */
  const c = { v: {}, state, root, offers: Object.fromEntries(task.needs.map((kind, i) => [kind, inventories[i].offers])),
    unsure: task.needs.filter((_, i) => inventories[i].gaps.length) };
  const rows = answer(task, run, c);
  const gaps = [...new Set(inventories.flatMap((inventory) => inventory.gaps))];
  const fields = (/** @type {boolean} */ rare) =>
    h("div.fields", null, rows.filter(({ question }) => Boolean(question.rare) === rare).map((row) => questionField(run, c, row)));
  const next = () => {
    // The last key may have come after the last draw.
    const now = { ...c, v: {} };
    const faulty = answer(task, run, now).filter(({ fault }) => fault).map(({ question }) => question.label);
    Object.assign(run, { tried: true, error: faulty.length ? `Correct these answers first: ${faulty.join(", ")}.` : "" });
    if (faulty.length) redraw();
    else run.advance("Review", () => run.prepare(task, now, config));
  };
  return [
    gaps.length > 0 && notice("warn", h("b", null, "Not every node could be asked what it has. "),
      "What is offered below may be missing there.", gaps.map((gap) => h("p", null, gap))),
    h("div.card.form", null, h("p.dim", null, task.about), fields(false),
      rows.some(({ question }) => question.rare) && h("details", null, h("summary", null, "More settings"), fields(true))),
    footer(run, h("a", { href: "#/new" }, "All assistants"), button("Look again", refresh),
      button(task.test?.label || "Review", next, { kind: "primary", role: "admin", off: run.busy && "A step is under way." }))];
}

/** @param {Run} run @param {import("./types.js").Child[]} controls */
const footer = (run, ...controls) => [run.error && notice("bad", h("p.lines", null, run.error)), run.busy && notice("busy", "Working"),
  h("div.buttons.end", null, controls)];

/** @param {Run} run */
const summaryCard = ({ summary, subject }) => h("div.card.summary", null, facts(summary), !subject.startsWith("node:") &&
  h("p.dim", null, "After a failure it moves to another node. A stop ends each process that still uses its storage. ",
    "If it cannot be stopped, its node is fenced. Edit changes these later."));

/** @param {string[]} advice */
const adviceNotice = (advice) => advice.length > 0 && notice("warn", advice.map((text) => h("p", null, text)));

/** @param {Run} run */
const plan = ({ steps, done, busy, error, saved }) => steps.length > 1 && h("div.card", null, h("h2", null, "Apply takes these steps"),
  h("ol.plan", null, steps.map(({ text }, i) => h("li", null,
    mark(i < done && "ok" || i === done && (busy && "busy" || error && "bad") || "off"), h("p.grow", null, text),
    i < done && h("span.dim", null, "done")))),
  error && done > 0 && h("p", null, "The steps that are done stay in force. Remove the cause, and press Apply to go on."),
  error && !saved && steps.slice(0, done).map(({ undo }) => undo && notice("warn", undo)));

/** @param {Task} task @param {Run} run @param {Draft} draft @param {Config} config */
function reviewStage(task, run, draft, config) {
  const back = () => {
    Object.assign(run, { stage: STAGES[0], error: "" });
    redraw();
  };
  const overtaken = !run.busy && !run.done && draft.base !== config.version && "Another version is in force. Go back, and review again.";
  const off = run.busy && "The change is being applied." || overtaken ||
    !draft.check.data?.findings.valid && "The configuration has errors, or is not checked yet.";
  return [summaryCard(run), adviceNotice(run.advice), plan(run),
    !run.saved && run.note && notice("ok", h("p.lines", null, run.note)), overtaken && notice("warn", overtaken),
    !run.done && review(draft, task),
    footer(run, button("Back", back, { off: run.busy && "The change is being applied." || run.saved && "The service is saved." }),
      button("Apply", () => run.advance("Result", () => run.apply()), { kind: "primary", role: "admin", off }))];
}

/** @param {State} state @param {Run} run */
function result(state, { subject, note, next, advice }) {
  const node = subject.match(/^node:(.*)/)?.[1];
  const service = servicesOf(state).find(({ name }) => name === subject);
  const go = (/** @type {string} */ label, /** @type {string} */ to, /** @type {string=} */ kind) =>
    button(label, () => (location.hash = to), { kind });
  const replicas = service && copies(state, service);
  let outcome = notice("busy", `${shortName(subject)} is saved. rgmanager has not listed it yet.`);
  if (node) outcome = notice("ok", `${node} has the new fence method.`);
  else if (service && isRunning(service)) outcome = notice("ok", `${shortName(subject)} runs on ${placeOf(service)}.`);
  else if (service) {
    const { tone, word } = serviceStatus(service);
    outcome = notice(tone, h("b", null, `${shortName(subject)} is saved, and its state is "${word}". `), reasonOf(service));
  }
  return [outcome, adviceNotice(advice),
    note && notice("warn", h("b", null, "Parts of cluster.conf are not in force everywhere. An earlier change may be the cause."),
      h("p.lines", null, note)),
    replicas && h("div.card", null, replicas),
    next.length > 0 && h("div.card", null, h("h2", null, "Next"), next.map(([text, line]) => [h("p", null, text), line && h("pre", null, line)])),
    h("div.buttons.end", null, go("Edit", link("edit", subject)),
      node ? go("Show the node", link("nodes", node), "primary") : go("Show the service", link("services", subject), "primary"))];
}

const menu = () => [heading("What shall the cluster do?"),
  h("div.tasks", null, Object.entries(TASKS).map(([name, { title, about }]) =>
    h("a.card", { href: `#/new/${name}` }, h("b", null, title), h("span.dim", null, about)))),
  h("p.dim", null, "For anything else, add its elements in ", h("a", { href: "#/configuration" }, "Configuration"), ".")];

/** @param {State} state @param {string} name @param {string[]} more */
export function view(state, name, [node = ""]) {
  if (!Object.keys(TASKS).includes(name)) return menu();
  const task = TASKS[name];
  if (store.session?.role !== "admin") return [heading(task.title), notice("warn", refusal("admin"))];
  const key = `${store.session.user}/${name}/${node}`;
  const run = runs.get(key) || new Run();
  if (!runs.has(key)) run.answers.node = state.members?.find((member) => encodeURIComponent(member.name) === node)?.name || "";
  runs.set(key, run);
  return [
    heading(task.title),
    h("ol.progress", null, STAGES.map((stage) => h("li", { "aria-current": stage === run.stage && "step" }, stage))),
    h("div.stack", { "data-key": `${name}/${run.stage}` }, run.stage === "Result" ? result(state, run)
      : loaded(query("config", state.quorum?.config_version), (config) =>
        (run.stage === "Review" && run.draft ? reviewStage(task, run, run.draft, config) : describe(state, task, run, config))))];
}
