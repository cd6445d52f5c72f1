// SPDX-License-Identifier: GPL-2.0-or-later
// Nodes: the votes, the table, and the panel of one node.
import { actionButton } from "./action.js";
import { h } from "./dom.js";
import { count, date, shortName } from "./format.js";
import { NEEDED, failedOn, fenceCheckOf, isPair, link, nodesOf, servicesOf, spareNodes, viewsOf } from "./model.js";
import { crashBadge, crashOutcome, survivalCard } from "./node_crash.js";
import { confirmOffAction, fenceAction, joinAction } from "./remedies.js";
import { query } from "./store.js";
import { badge, button, facts, heading, loaded, notice, panel, section, table } from "./widgets.js";

/** @typedef {import("./types.js").State} State @typedef {ReturnType<typeof nodesOf>[0]} Node */

/** @param {State} state @param {import("./types.js").Quorum} quorum */
function voteBar(state, quorum) {
  const members = (state.members || []).filter((member) => member.votes > 0);
  const present = members.filter((member) => member.member);
  const device = quorum.total_votes - present.reduce((sum, member) => sum + member.votes, 0);
  const parts = [...present, ...device > 0 ? [{ name: "quorum device", votes: device, member: true }] : [],
    ...members.filter((member) => !member.member)];
  const all = Math.max(quorum.quorum, parts.reduce((sum, part) => sum + part.votes, 0));
  const spare = spareNodes(state);
  let verdict = spare ? `Quorum survives the loss of ${count(spare, "more node")}` : "Quorum may not survive the loss of another node";
  if (!quorum.quorate) verdict = "The cluster has no quorum";
  return h("div.card", null,
    h("div.heading", null, h("h2", null, verdict), h("span.dim", null, `${count(quorum.total_votes, "vote")} present, ${quorum.quorum} needed`)),
    h("div.votes", { "aria-hidden": "true" },
      parts.map(({ name, votes, member }) => h(member ? "span" : "span.absent", { style: { flexGrow: votes } }, name)),
      h("small", { style: { right: `${100 - 100 * quorum.quorum / all}%` } }, "quorum")));
}

/** @param {import("./types.js").MethodCheck[]} checks */
function readiness(checks) {
  const failed = checks.filter((check) => check.result === "failed").length;
  if (failed) return badge({ tone: failed === checks.length ? "bad" : "warn", word: "check failed" });
  return badge(checks.some((check) => check.result === "success") ? { tone: "ok", word: "ready" } : { tone: "off", word: "not checked" });
}

/** @param {{methods: {name: string, usable: boolean, why: string, steps: Record<string, string>[]}[]}} plan @param {Node} node */
function fencePlan({ methods }, node) {
  if (!methods.length) return notice("warn", `${node.name} has no fence method. If it fails, its services wait for an administrator.`);
  return methods.map((method, i) => {
    const checks = node.checks.filter((check) => check.method === i + 1);
    return h("div", null,
      h("div.line", null, h("b.name.grow", null, `${i + 1}. ${method.name}`),
        method.usable ? readiness(checks) : badge({ tone: "bad", word: "unusable" })),
      method.steps.map((step) => h("small", null, `${step.device}: ${step.action}, by ${step.agent}`)),
      h("p", null, method.why || checks[0]?.why));
  });
}

/** @param {State} state @param {string} name */
function daemonList(state, name) {
  const daemons = viewsOf(state).find((other) => other.name === name)?.daemons;
  return daemons ? facts(Object.entries(daemons).map(([daemon, word]) =>
    [daemon, badge({ word, tone: word === "up" && "ok" || word === "silent" && "bad" || "off" })]))
    : h("p.dim", null, `No console answers on ${name}, so its daemons are not known.`);
}

/**
 * As the serving node sees them.
 * @param {State} state @param {Node} node
 */
function linkState(state, { name, member }) {
  const links = state.links?.filter(({ nodeid }) => nodeid === member?.id) || [];
  const up = links.filter((one) => one.up).length;
  if (!links.length) return h("span.dim", null, name === state.node ? "this node" : "not known");
  return badge({ tone: up === links.length && "ok" || up && "warn" || "bad", word: `${up} of ${links.length} up` });
}

/** @param {State} state @param {Node} node */
function leaveWarning(state, { name, member, services }) {
  const { quorum, cluster } = state;
  const rest = (quorum?.total_votes || 0) - (member?.votes || 0);
  const last = !cluster?.nodes.some((other) => other.rgmanager && other.name !== name);
  const names = (/** @type {typeof services} */ list) => list.map((service) => shortName(service.name)).join(", ");
  const frozen = names(services.filter((service) => service.frozen));
  const failed = names(servicesOf(state).filter((service) => failedOn(service) === name));
  let first = `${name} hands its services over, stops its cluster daemons, and is not fenced.`;
  if (!quorum || rest < quorum.quorum) first = `Without ${name} the cluster has no quorum: all services stop.`;
  else if (cluster?.maintenance) return `In maintenance mode nothing is handed over: the services of ${name} run on there.`;
  else if (last && cluster?.services) first = "No other node runs rgmanager: all services stop.";
  return [first, frozen && !last && `What is frozen runs on there: ${frozen}.`,
    failed && `What has failed may still hold resources there: ${failed}.`,
    failed && last && `If it cannot be stopped, ${name} resets itself.`].filter(Boolean).join(" ");
}

/** @param {State} state @param {Node} node */
function daemonSummary(state, { name, online }) {
  const daemons = viewsOf(state).find((other) => other.name === name)?.daemons;
  if (!daemons || !online) return h("span.dim", null, "not known");
  const bad = Object.entries(daemons).filter(([daemon, word]) => word === "silent" || word !== "up" && NEEDED.includes(daemon));
  return badge(bad.length ? { tone: "bad", word: bad.length > 1 ? `${bad.length} not up` : bad[0].join(" ") }
    : { tone: "ok", word: `${Object.values(daemons).filter((word) => word === "up").length} up` });
}

/** @param {State} state @param {Node} node */
function nodePanel(state, node) {
  const { name, victim, member } = node;
  const version = state.quorum?.config_version;
  const argument = `node=${encodeURIComponent(name)}`;
  const request = (/** @type {string} */ action) => ({ action, node: name });
  return panel(name, "#/nodes",
    h("div", null, badge(node.status), victim && h("p.dim", null, victim.why)),
    h("div.buttons", null, actionButton({ verb: node.drained ? "Undrain" : "Drain", subject: name,
      request: request(node.drained ? "undrain" : "drain") }, { kind: "primary" }),
    button("Edit", () => (location.hash = link("edit", `node:${name}`)), { role: "admin" })),
    facts([["Addresses", h("code", null, member?.addresses.join(", "))],
      ["Services", state.cluster?.services ? node.services.length : "unknown"], ["Links", linkState(state, node)]]),
    node.online && section("Daemons", daemonList(state, name)),
    section("Fence methods", loaded(query(`fence/plan?${argument}`, version), (plan) => fencePlan(plan, node))),
    node.online && section("What if this node crashes?", crashOutcome(state, name)),
    section("Take out of the cluster", h("div.buttons", null,
      actionButton({ verb: "Leave", subject: name, request: request("leave"), confirm: name, warning: leaveWarning(state, node) },
        { kind: "danger", role: "admin", off: name !== state.node && `Use the console of ${name}.` }),
      actionButton(fenceAction(name),
        { kind: "danger", role: "admin", off: !state.quorum?.quorate && `${state.node} has no quorum. Use the console of a node that has.` }),
      actionButton(confirmOffAction(name), { kind: "danger", role: "admin", off: !victim && `${name} does not await fencing.` }))));
}

/** @param {State} state @param {string} name */
export function view(state, name) {
  const nodes = nodesOf(state);
  const chosen = nodes.find((node) => node.name === name);
  const check = fenceCheckOf(state);
  return [
    heading("Nodes", check && h("span.dim", null, `Last check: ${date(check.time)}`),
      !isPair(state) && NEEDED.some((daemon) => state.daemons?.[daemon] === "down") &&
        actionButton(joinAction(state.node), { kind: "primary", role: "admin" }),
      button("Add a node", () => (location.hash = "#/setup/add"),
        { role: "admin", off: !state.quorum?.quorate && "This needs a cluster with quorum." }),
      actionButton({ verb: "Check fencing", subject: "of all nodes", request: { action: "fence-check" } })),
    !chosen && survivalCard(state),
    state.quorum ? voteBar(state, state.quorum) : notice("bad", state.errors.quorum || "corosync does not answer."),
    state.errors.fence && notice("warn", state.errors.fence),
    h("div.split", null,
      table(["Name", "State", "Services", "If it fails", "Fencing", "Links", "Daemons", "Votes", "Configuration"],
        nodes.map((node) => ({
        key: node.name, current: node === chosen,
        cells: [h("a.name", { href: link("nodes", node.name) }, node.name), badge(node.status),
          state.cluster?.services ? node.services.length : "unknown", crashBadge(state, node.name),
          node.victim ? badge({ tone: "warn", word: "pending" }) : readiness(node.checks), linkState(state, node),
          daemonSummary(state, node), node.member?.votes, node.member?.config_version ? `version ${node.member.config_version}` : ""],
      }))),
      chosen && nodePanel(state, chosen)),
  ];
}
