// SPDX-License-Identifier: GPL-2.0-or-later
// One service: its actions, why it is where it is, its resources, and its past moves.
import { actionButton } from "./action.js";
import { h } from "./dom.js";
import { capital, date, duration, length, percent, shortName } from "./format.js";
import { copiesOf, copyText, failedOn, isRunning, link, placeOf, reasonOf, serviceStatus } from "./model.js";
import { moveBar, moveTime, moveTitle } from "./moves.js";
import { remedyButtons } from "./remedies.js";
import { now, peek, query } from "./store.js";
import { serviceTrends, spanChoice } from "./trends.js";
import { badge, formButton, loaded, mark, notice, panel, section } from "./widgets.js";

/**
 * @typedef {import("./types.js").Service} Service
 * @typedef {{name: string, runs: boolean, fits: boolean, why: string}} Verdict
 */

const MOST_MOVES = 6;
const ASK_AGAIN_S = 2;
/** @type {Record<string, import("./types.js").Tone>} the states of a resource that last */
const TONES = { started: "ok", stopped: "off", disabled: "warn", failed: "bad" };
const REASON = [{ name: "reason", label: "Reason", hint: "Optional. It is recorded with your name." }];
const STOP_LASTS = "The service is disabled, and stays off. Enable starts it.";
const AFTER_FAILURE = "The service failed to stop and may still hold its resources. Check its node first.";

/**
 * The first is the main action.
 * @param {Service} service
 * @param {Verdict[]} verdicts
 */
function actions(service, verdicts) {
  const nodes = verdicts.map((verdict) => ({ ...verdict, fits: verdict.fits && !verdict.runs }));
  /** @type {[unknown, string, Partial<import("./action.js").Action>?][]} */
  const offers = service.frozen ? [[true, "unfreeze"]] : [
    [isRunning(service) && service.partial, "convalesce"],
    [isRunning(service) && service.name.startsWith("vm:"), "migrate", { nodes, needsNode: true }],
    [isRunning(service) && !service.instance, "relocate", { nodes }],
    [["disabled", "stopped"].includes(service.state_name), "enable", { nodes }],
    [isRunning(service), "restart"],
    [isRunning(service), "freeze", { inputs: REASON }],
    // What "clusvcadm -s" has stopped starts again when a node joins.
    [isRunning(service), "disable", { verb: "Stop", inputs: REASON, warning: STOP_LASTS }],
    [!isRunning(service) && service.state_name !== "disabled", "disable",
      { inputs: REASON, warning: service.state_name === "failed" ? AFTER_FAILURE : undefined }],
  ];
  return offers.filter(([offered]) => offered).map(([, action, more], i) => actionButton(
    { verb: capital(action), subject: shortName(service.name), request: { action, service: service.name }, ...more },
    { kind: i ? undefined : "primary" }));
}

/** @param {{nodes: Verdict[]}} why */
const verdictList = ({ nodes }) => h("ul.verdicts", null, nodes.map(({ name, runs, fits, why }) => h("li", null,
  mark(runs && "ok" || fits && "off" || "warn"), h("b.name", null, name), h("small", null, why))));

/** @param {{resources: {resource: string, depth: number, state: string}[]}} answer */
const resourceTree = ({ resources }) => h("ul.resources", null, resources.map(({ resource, depth, state }) =>
  h("li.line", { "data-key": resource, style: { paddingLeft: `${16 * depth}px` } },
    h("span.name.grow", null, h("span.dim", null, resource.replace(/:.*/, " ")), resource.replace(/^.*?:/, "")),
    badge({ tone: TONES[state] || "busy", word: state }))));

/**
 * A resource changes without a notice, so the page asks again until all have settled.
 * @param {string} path @param {string} stamp
 */
function resourceStates(path, stamp) {
  const settled = peek(path)?.resources.every((/** @type {{state: string}} */ { state }) => TONES[state]) ?? true;
  return loaded(query(path, settled ? stamp : stamp + Math.floor(now() / ASK_AGAIN_S)), resourceTree);
}

/** @param {{availability: Record<string, any>[]}} answer */
function figures({ availability: [record] }) {
  if (!record) return h("p.dim", null, "Nothing is on record.");
  const time = (/** @type {number | null} */ ms) => (ms === null ? "–" : length(ms));
  const share = record.availability === null ? "–" : percent(record.availability);
  return [
    h("dl.figures", null, [["Up", share], ["Down", time(record.down_ms)], ["Failures", record.failures], ["Mean repair", time(record.mttr_ms)]]
      .map(([term, value]) => h("div", null, h("dt", null, term), h("dd", null, value)))),
    h("small", null, `Since ${date(record.since)}. Not counted: ${time(record.planned_ms)} planned, ${time(record.unseen_ms)} unseen.`)];
}

/** @param {{history: import("./types.js").Move[]}} answer */
const pastMoves = ({ history }) => (history.length ? history.slice(-MOST_MOVES).reverse().map((move) => h("div", null,
  h("div.line", null, h("span.name.grow", null, moveTitle(move)), duration(moveTime(move))),
  moveBar(move), h("small", null, date(move.time)))) : h("p.dim", null, "None since rgmanager started."));

/** @param {import("./types.js").State} state @param {Service} service */
export function copies(state, service) {
  const rows = copiesOf(state, service.replica?.of || service.name).map((copy) => h("div", null,
    h("div.line", null, h("span.name.grow", null, copy.instance?.node), badge(serviceStatus(copy))), h("small", null, copyText(copy))));
  return rows.length > 0 && section("Copies", rows);
}

/** @param {import("./types.js").State} state @param {Service} service */
export function servicePanel(state, service) {
  const stamp = JSON.stringify([service, state.cluster?.nodes, state.quorum?.config_version]);
  const name = encodeURIComponent(service.name);
  const why = query(`service?name=${name}`, stamp);
  const place = placeOf(service);
  const problem = state.problems?.find(({ about }) => about.service === service.name);
  return panel(shortName(service.name), "#/services",
    h("div", null, badge(serviceStatus(service)), (place || failedOn(service)) && ` on ${place || failedOn(service)}`,
      h("p.dim", null, reasonOf(service))),
    service.remedy && notice("warn", "To go on: ", h("code", null, service.remedy),
      service.state_name === "failed" && h("small", null, AFTER_FAILURE),
      service.actions?.[0]?.verb === "confirm-off" && h("small", null, "Only if you know that the machine is off."),
      problem && h("div.buttons", null,
        remedyButtons(state, { ...problem, remedy: service.remedy, actions: service.actions || problem.actions }))),
    h("div.buttons", null, actions(service, why.data?.nodes || []),
      formButton("Edit", link("edit", service.replica?.of || service.instance?.of || service.name))),
    h("div.abreast", null, copies(state, service),
      section("Resources", resourceStates(`resources?name=${name}`, stamp)),
      section(place ? "Why here?" : "Where could it run?", loaded(why, verdictList))),
    section("Availability", loaded(query(`availability?name=${name}`, stamp), figures), spanChoice(), serviceTrends(state, service.name)),
    section("Past moves", loaded(query(`history?name=${name}`, stamp), pastMoves)));
}
