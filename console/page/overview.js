// SPDX-License-Identifier: GPL-2.0-or-later
// Overview: one sentence, the problems, what runs where, and the last failover.
import { h } from "./dom.js";
import { bytes, capital, count, duration, shortName } from "./format.js";
import { byCause, headline, isPair, link, nodesOf, placeOf, problemsOf, serviceStatus, servicesOf } from "./model.js";
import { moveBar, moveSteps, moveTime, moveTitle } from "./moves.js";
import { remedyButtons } from "./remedies.js";
import { query } from "./store.js";
import { badge, button, empty, formButton, mark, meter, notice, section, since, table } from "./widgets.js";

/** @typedef {import("./types.js").State} State @typedef {import("./types.js").Service} Service */

const MOST_PROBLEMS = 6;
const MOST_EFFECTS = 5;
const MOST_COLUMNS = 6;
const MOST_CHIPS = 60;

/** @param {import("./model.js").Problem[]} effects */
const effectList = (effects) => h("ul.effects", { "aria-label": "Consequences" },
  effects.slice(0, MOST_EFFECTS).map(({ tone, title, cause, link: href }) =>
    h("li.line", null, mark(tone), h("a.grow", { href, title: cause }, title))),
  effects.length > MOST_EFFECTS && h("li.dim", null, `and ${count(effects.length - MOST_EFFECTS, "more consequence")}`));

/** @param {State} state @param {import("./model.js").Problem} problem */
function problemCard(state, problem) {
  const { tone, title, cause, remedy, since: time, link: href, effects = [] } = problem;
  const buttons = remedyButtons(state, problem);
  return h(`li.card.problem.${tone}`, { "data-key": title },
    h("div.line", null, mark(tone), h("a.name.grow", { href }, title), time ? h("span.dim", null, since(time)) : null),
    h("p", null, cause), effects.length > 0 && effectList(effects), remedy && h("p.remedy", null, remedy),
    h("div.buttons", null, buttons.length ? buttons : button("Show details", () => (location.hash = href))));
}

/** @param {State} state @param {import("./model.js").Problem[]} problems */
const problemList = (state, problems) => h("ul.problems", null, problems.map((problem) => problemCard(state, problem)));

/**
 * Where not all fit, the services share one card, so that they do not hide the problems of nodes and routers.
 * @param {import("./model.js").Problem[]} problems
 */
function folded(problems) {
  const ofServices = problems.filter((problem) => problem.link.startsWith("#/services/"));
  if (problems.length <= MOST_PROBLEMS || ofServices.length < 3) return problems;
  const [worst, ...others] = ofServices;
  const rest = { tone: others[0].tone, title: `${count(others.length, "more problem")} of services`, link: "#/services",
    remedy: "", kind: "", severity: others[0].severity, about: {},
    cause: `${others.slice(0, MOST_PROBLEMS).map(({ title }) => title).join("; ")}${others.length > MOST_PROBLEMS ? "; and more" : ""}.` };
  return problems.flatMap((problem) => (problem === worst && [worst, rest]) || (ofServices.includes(problem) ? [] : [problem]));
}

/** @param {Service} service */
function chip(service) {
  const { tone, word } = serviceStatus(service);
  const { replica } = service;
  return h("li", { "data-key": service.name }, h(`a.chip.${tone}`, { href: link("services", service.name) },
    mark(tone), h("span.name.grow", null, replica ? `copy of ${shortName(replica.of)}` : shortName(service.name)),
    h(tone === "ok" && !replica ? "span.unseen" : "small", null, word, replica?.lag_bytes !== undefined && `, lag ${bytes(replica.lag_bytes)}`)));
}

/** @param {Service[]} services */
const chips = (services) => (services.length ? h("ul.chips", null, services.map(chip)) : h("p.dim", null, "No services"));

/** @param {State} state */
function placement(state) {
  const nodes = nodesOf(state);
  const all = servicesOf(state);
  const idle = all.filter((service) => !placeOf(service));
  const known = Boolean(state.cluster?.services);
  if (nodes.length > MOST_COLUMNS || all.length > MOST_CHIPS) {
    const share = (/** @type {Service[]} */ some) => [known ? some.length : "unknown",
      meter(some.length / (all.length || 1), `${some.length} of ${all.length}`)];
    return table(["Node", "State", "Services", "Share"], [
      ...nodes.map(({ name, status, services }) =>
        ({ key: name, cells: [h("a.name", { href: link("nodes", name) }, name), badge(status), ...share(services)] })),
      { key: "", cells: [h("a", { href: "#/services" }, "Not running"), "", ...share(idle)] }]);
  }
  return h("div.columns", null,
    nodes.map(({ name, status, services, online }) => h(online ? "div.card" : "div.card.absent", { "data-key": name },
      h("div.line", null, h("h3.name.grow", null, h("a", { href: link("nodes", name) }, name)), badge(status)),
      known ? chips(services) : h("p.dim", null, "Services unknown"))),
    idle.length > 0 && h("div.card.absent", null, h("div.line", null, h("h3", null, "Not running")), chips(idle)));
}

/** @param {State} state */
function lastFailover({ failover: move, errors }) {
  if (errors.failover) return notice("warn", errors.failover);
  if (!move) return empty("The recent history holds no failover.");
  return h("div.card.failover", null,
    h("div.line", null, h("h3.grow", null, moveTitle(move), move.state === "started" && ` in ${duration(moveTime(move))}`),
      h("span.dim", null, since(move.time), " ago")),
    moveBar(move), moveSteps(move),
    h("small", null, `Times count from ${move.silent_ms ? "the node's last sign of life" : "the detection of the loss"}.`));
}

/**
 * An lvsd can run without a cluster and without pulse.
 * @param {State} state @param {import("./model.js").Problem[]} ofRouters
 */
const welcome = (state, ofRouters) => [
  h("div.headline", null, h("h1", null, mark("off"), h("span", null, `${state.node} is in no cluster yet`))),
  ofRouters.length > 0 && section("Problems", problemList(state, ofRouters)),
  h("div.columns", null, [
    ["#/setup/new", "Set up a cluster", "Name the nodes and their fence devices. The assistant writes, checks and starts them all."],
    ["#/setup/join", "Join a cluster", "Make the code that lets the assistant on another node take this machine in."],
    ["#/balancing/lvs", "Balance without a cluster", "Write the lvs.cf of a pair of routers that watch each other."],
  ].map(([href, title, text]) => h("div.card", null, h("h3", null, h("a", { href }, title)), h("p.dim", null, text))))];

/** @param {State} state */
export function view(state) {
  const problems = byCause(problemsOf(state));
  if (!state.quorum && !isPair(state) && state.daemons?.ccsd === "down" && query("setup").data?.obstacle === null) {
    return welcome(state, problems.filter((problem) => problem.link === "#/balancing"));
  }
  const { tone, word, detail } = headline(state);
  const nodes = nodesOf(state);
  const cards = folded(problems);
  const open = problems.filter(({ severity }) => severity !== "notice").length;
  const more = cards.length - MOST_PROBLEMS;
  return [
    h("div.headline", null, h("h1", null, mark(tone), h("span", null, word)), detail && h("p.detail", null, detail),
      h("p.dim", null, capital([open ? count(open, "problem") : "no problems",
        state.quorum && `${nodes.filter((node) => node.online).length} of ${count(nodes.length, "node")} online`,
        state.quorum && `configuration version ${state.quorum.config_version}`].filter(Boolean).join(" · ")))),
    state.cluster?.services?.length === 0 && h("div.buttons", null, formButton("New service", "#/new", "primary")),
    problems.length > 0 && section(open ? "Problems" : "Notices", problemList(state, cards.slice(0, MOST_PROBLEMS)),
      more > 0 && h("details", null, h("summary", null, count(more, "more problem")),
        problemList(state, cards.slice(MOST_PROBLEMS)))),
    isPair(state) && h("p", null, "This machine is a router without a cluster. See ", h("a", { href: "#/balancing" }, "Balancing"), "."),
    nodes.length > 0 && section("Placement", placement(state)),
    state.cluster?.services && section("Last failover", lastFailover(state)),
  ];
}
