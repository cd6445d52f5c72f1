// SPDX-License-Identifier: GPL-2.0-or-later
// The assistants, at #/new and #/new/TASK: questions, review, and the result. #/new/fencing/NODE names the node.
import { isFault, Run, STAGES } from "./assistant_run.js";
import { review } from "./config_review.js";
import { h, valueOf } from "./dom.js";
import { shortName } from "./format.js";
import { isRunning, link, placeOf, reasonOf, serviceStatus, servicesOf } from "./model.js";
import { askAll, consolesOf } from "./peers.js";
import { copies } from "./service_panel.js";
import { query, redraw, refresh, refusal, store } from "./store.js";
import { button, facts, field, heading, loaded, mark, notice } from "./widgets.js";

/**
 * @typedef {import("./assistant_run.js").Question} Question
 * @typedef {import("./assistant_run.js").Config} Config
 * @typedef {import("./types.js").State} State
 * @typedef {NonNullable<Run["reviewed"]>} Reviewed
 * @typedef {{name: string, title: string, about: string, needs: string[]}} Task
 */

// No device, unit or image has this name.
const OTHER = "(other)";

/** @type {Map<string, Run>} by user and address: the answers outlast a look at another screen */
const runs = new Map();

addEventListener("beforeunload", (event) => [...runs.values()].some(({ busy }) => busy) && event.preventDefault());
addEventListener("hashchange", () => {
  for (const [key, run] of runs) if (run.saved && !run.busy) runs.delete(key);
}, { capture: true });

/** @param {Run} run @param {Question} question */
function questionField(run, question) {
  const { name, label, help, other, none, optional, secret, choices = [], fallback, fault, advice } = question;
  const answer = run.answers[name] || fallback;
  const hasList = choices.length > 0 || Boolean(none) || Boolean(question.choices && !other);
  const isOther = !hasList || run.others.has(name);
  const typing = document.activeElement?.matches(`input[name=${name}]`);
  const shownFault = (run.tried || question.value && !typing) && fault;
  const set = (/** @type {string} */ value) => {
    run.answers[name] = value;
    if (!hasList) run.others.add(name);
    run.error = "";
    redraw();
  };
  const onchange = (/** @type {Event} */ event) => {
    if (valueOf(event) === OTHER) run.others.add(name);
    else run.others.delete(name);
    set(run.others.has(name) ? "" : valueOf(event));
  };
  return field(optional && !none ? `${label} (optional)` : label, [
    hasList && h("select", { name, onchange, value: isOther ? OTHER : answer, "aria-invalid": shownFault && !isOther ? "true" : null },
      !fallback && new Option(none || "Choose…", ""), choices.map(([value, text]) => new Option(text, value)),
      other && new Option(`${other}…`, OTHER)),
    isOther && h("input", { name, value: run.answers[name] || "", placeholder: fallback, type: secret ? "password" : "text", spellcheck: "false",
      autocomplete: secret ? "new-password" : "off", "aria-label": label, "aria-invalid": shownFault ? "true" : null, onchange: redraw,
      oninput: (/** @type {Event} */ event) => set(valueOf(event)) }),
    shownFault && h("small.fault", { role: "alert" }, shownFault),
    advice && h("small.advice", null, advice),
  ], help, name);
}

/** @param {State} state @param {Task} task @param {Run} run @param {Config} config */
function describe(state, task, run, config) {
  const surveys = task.needs.map((kind) => askAll(state, "inventory", { kind }));
  if (surveys.some(({ waiting }) => waiting)) return loaded({}, () => null);
  const byNode = surveys.map(({ answers }) => Object.fromEntries(consolesOf(state).map(({ node }) =>
    [node, answers.find((answer) => answer.node === node)?.data || { error: "It has not answered." }])));
  Object.assign(run.basis, { xml: config.xml, inventory: Object.fromEntries(task.needs.map((kind, i) => [kind, byNode[i]])),
    members: state.members?.filter(({ member }) => member).map(({ name }) => name) });
  run.updateForm();
  const { data: questions = [], error } = run.form;
  if (!questions.length && !error) return loaded({}, () => null);
  const gaps = [...new Set(surveys.flatMap((survey) => survey.gaps))];
  const fields = (/** @type {boolean} */ folded) =>
    h("div.fields", null, questions.filter(({ rare }) => rare === folded).map((question) => questionField(run, question)));
  const again = () => {
    run.asked = "";
    refresh();
  };
  return [
    error && notice("warn", error),
    gaps.length > 0 && notice("warn", h("b", null, "Not every node could be asked what it has. "),
      "What is offered below may be missing there, and the draft is not probed there.", gaps.map((gap) => h("p", null, gap))),
    h("div.card.form", { "aria-busy": run.asking ? "true" : null }, h("p.dim", null, task.about), fields(false),
      questions.some(({ rare }) => rare) && h("details", null, h("summary", null, "More settings"), fields(true))),
    footer(run, h("a", { href: "#/new" }, "All assistants"), button("Look again", again),
      button(task.name === "fencing" ? "Test the device" : "Review", () => run.advance("Review", () => run.prepare(config)),
        { kind: "primary", role: "admin", off: run.busy && "A step is under way." }))];
}

/** @param {Run} run @param {import("./types.js").Child[]} controls */
const footer = (run, ...controls) => [run.error && notice("bad", h("p.lines", null, run.error)), run.busy && notice("busy", "Working"),
  h("div.buttons.end", null, controls)];

/** @param {Reviewed} reviewed */
const summaryCard = ({ questions, plan: { policy } }) => h("div.card.summary", null,
  facts(questions.filter(({ value }) => value)
    .map(({ label, value, choices }) => [label, choices?.find(([one]) => one === value)?.[1] || value])),
  policy && h("p.dim", null, policy, " Edit changes these later."));

/** @param {Question[]} questions */
const adviceNotice = (questions) => questions.some(({ advice }) => advice) &&
  notice("warn", questions.map(({ advice }) => advice && h("p", null, advice)));

/** @param {Reviewed} reviewed */
function probeNotices({ plan, findings }) {
  const nodes = plan.checks.filter(({ name }) => name === "probe").map(({ on }) => on).join(", ");
  if (!findings.length) return nodes && notice("ok", `Probed on ${nodes}: nothing is in the way.`);
  return findings.map((finding) => notice(isFault(finding) ? "bad" : "warn", h("b", null, finding.title),
    h("p", null, finding.cause), h("p", null, `Remedy: ${finding.remedy}`)));
}

/** @param {Run} run @param {Reviewed["plan"]} plan */
const stepsCard = ({ done, busy, error, saved }, { steps }) => steps.length > 1 && h("div.card", null,
  h("h2", null, "Apply takes these steps"),
  h("ol.plan", null, steps.map(({ text }, i) => h("li", null,
    mark(i < done && "ok" || i === done && (busy && "busy" || error && "bad") || "off"), h("p.grow", null, text),
    i < done && h("span.dim", null, "done")))),
  error && done > 0 && h("p", null, "The steps that are done stay in force. Remove the cause, and press Apply to go on."),
  error && !saved && steps.slice(0, done).map(({ undo }) => undo && notice("warn", undo)));

/** @param {Run} run @param {Reviewed} reviewed @param {Config} config */
function reviewStage(run, reviewed, config) {
  const { draft, plan, questions, findings } = reviewed;
  const accept = () => {
    run.despiteFaults = !run.despiteFaults;
    redraw();
  };
  const back = () => {
    Object.assign(run, { stage: STAGES[0], error: "" });
    redraw();
  };
  const overtaken = !run.busy && !run.done && draft.base !== config.version && "Another version is in force. Go back, and review again.";
  const off = run.busy && "The change is being applied." || overtaken ||
    findings.some(isFault) && !run.despiteFaults && "The probe found faults." ||
    !draft.check.data?.findings.valid && "The configuration has errors, or is not checked yet.";
  return [summaryCard(reviewed), adviceNotice(questions), probeNotices(reviewed), stepsCard(run, plan),
    !run.saved && run.note && notice("ok", h("p.lines", null, run.note)), overtaken && notice("warn", overtaken),
    !run.done && review(draft, plan),
    footer(run,
      findings.some(isFault) &&
        h("label.line", null, h("input", { type: "checkbox", checked: run.despiteFaults, onchange: accept }), "Apply despite faults"),
      button("Back", back, { off: run.busy && "The change is being applied." || run.saved && "The service is saved." }),
      button("Apply", () => run.advance("Result", () => run.apply(reviewed)), { kind: "primary", role: "admin", off }))];
}

/** @param {State} state @param {Run} run @param {Reviewed} reviewed */
function result(state, { note }, { plan: { subject, next }, questions }) {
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
  return [outcome, adviceNotice(questions),
    note && notice("warn", h("b", null, "Parts of cluster.conf are not in force everywhere. An earlier change may be the cause."),
      h("p.lines", null, note)),
    replicas && h("div.card", null, replicas),
    next.length > 0 && h("div.card", null, h("h2", null, "Next"),
      next.map(({ text, line }) => [h("p", null, text), line && h("pre", null, line)])),
    h("div.buttons.end", null, go("Edit", link("edit", subject)),
      node ? go("Show the node", link("nodes", node), "primary") : go("Show the service", link("services", subject), "primary"))];
}

/** @param {Task[]} tasks */
const menu = (tasks) => [heading("What shall the cluster do?"),
  h("div.tasks", null, tasks.map(({ name, title, about }) =>
    h("a.card", { href: `#/new/${name}` }, h("b", null, title), h("span.dim", null, about)))),
  h("p.dim", null, "For anything else, add its elements in ", h("a", { href: "#/configuration" }, "Configuration"), ".")];

/** @param {State} state @param {string} name @param {string[]} more */
export function view(state, name, [node = ""]) {
  const list = query("assistants");
  /** @type {Task | undefined} */
  const task = list.data?.assistants.find((/** @type {Task} */ one) => one.name === name);
  if (!task) return [loaded(list, ({ assistants }) => menu(assistants))];
  if (store.session?.role !== "admin") return [heading(task.title), notice("warn", refusal("admin"))];
  const key = `${store.session.user}/${name}/${node}`;
  const run = runs.get(key) || new Run(name);
  if (!runs.has(key)) run.answers.node = state.members?.find((member) => encodeURIComponent(member.name) === node)?.name || "";
  runs.set(key, run);
  return [
    heading(task.title),
    h("ol.progress", null, STAGES.map((stage) => h("li", { "aria-current": stage === run.stage && "step" }, stage))),
    h("div.stack", { "data-key": `${name}/${run.stage}` }, run.stage === "Result" && run.reviewed
      ? result(state, run, run.reviewed)
      : loaded(query("config", state.quorum?.config_version), (config) =>
        (run.stage === "Review" && run.reviewed ? reviewStage(run, run.reviewed, config) : describe(state, task, run, config))))];
}
