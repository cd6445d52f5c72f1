// SPDX-License-Identifier: GPL-2.0-or-later
// "What if this node crashes?" The simulator starts from cluster.conf with all nodes up, so its result is shown only
// while the cluster is in that state. Otherwise rgmanager's present verdicts say where the node's services could run.
import { h } from "./dom.js";
import { count, shortName } from "./format.js";
import { nodesOf, servicesOf, placeOf } from "./model.js";
import { query } from "./store.js";
import { loaded, mark, notice } from "./widgets.js";

/**
 * @typedef {import("./types.js").State} State
 * @typedef {ReturnType<typeof nodesOf>[0]} ClusterNode
 * @typedef {{name: string, before: string, after: string, down: boolean, why: string}} Outcome
 */

// Without the simulator each service costs a request.
const MOST_SERVICES = 6;

/** @template T @param {T[]} all @param {(one: T) => import("./types.js").Child} item */
const shortList = (all, item) => [h("ul.verdicts", null, all.slice(0, MOST_SERVICES).map((one) => h("li", null, item(one)))),
  all.length > MOST_SERVICES && h("p", null, `And ${count(all.length - MOST_SERVICES, "more service")}.`)];

/** @param {State} state @param {Outcome[]} outcomes */
function startsAlike(state, outcomes) {
  const places = new Map(servicesOf(state).map((service) => [service.name, service.frozen ? null : placeOf(service)]));
  return nodesOf(state).every((node) => node.status.tone === "ok") && outcomes.every(({ name, before }) => places.get(name) === before);
}

/** @param {Outcome[]} outcomes */
function simulated(outcomes) {
  const hit = outcomes.filter((s) => s.down || s.before !== s.after).sort((a, b) => Number(b.down) - Number(a.down));
  return [hit.length ? shortList(hit, ({ name, after, down, why }) => [mark(down ? "bad" : "ok"),
    h("b.name", null, `${shortName(name)} ${down ? "stays down" : `moves to ${after}`}`), h("small", null, why)])
    : h("p", null, "No service moves."), h("small", null, "Simulated, with fence devices that work.")];
}

/** @param {State} state @param {ClusterNode} node */
function candidates(state, node) {
  if (!node.services.length) return h("p", null, `No service runs on ${node.name}.`);
  return shortList(node.services, (service) => {
    const stamp = JSON.stringify([service, state.cluster?.nodes, state.quorum?.config_version]);
    const { data, error } = query(`service?name=${encodeURIComponent(service.name)}`, stamp);
    const others = data?.nodes.filter((/** @type {any} */ n) => n.fits && !n.runs).map((/** @type {any} */ n) => n.name).join(", ");
    return [mark(data && !others ? "bad" : "off"), h("b.name", null, `${shortName(service.name)} loses its node`),
      h("small", null, error || data && (others ? `It could run on ${others}.` : "No other node can run it now."))];
  });
}

/** @param {State} state @param {ClusterNode} node */
export function crashOutcome(state, node) {
  const { quorum } = state;
  if (!quorum || !state.cluster?.services) return notice("warn", "The state of the cluster is not known.");
  const left = quorum.total_votes - (node.member?.votes || 0);
  return [
    left < quorum.quorum && notice("bad", `Only ${left} of the ${quorum.quorum} votes for quorum remain.`),
    node.checks.length > 0 && node.checks.every((check) => check.result === "failed") &&
      notice("bad", `No fence method of ${node.name} passed its last check. Its services would wait.`),
    loaded(query(`whatif?node=${encodeURIComponent(node.name)}`, quorum.config_version),
      ({ services }) => (startsAlike(state, services) ? simulated(services) : candidates(state, node))),
  ];
}
