// SPDX-License-Identifier: GPL-2.0-or-later
// What a state means: the status of each thing, and the sentence that sums them up. The server lists the problems. No DOM here.
import { bytes, count, shortName } from "./format.js";

/**
 * @typedef {import("./types.js").State} State
 * @typedef {import("./types.js").Service} Service
 * @typedef {{tone: import("./types.js").Tone, word: string, detail?: string}} Status
 * @typedef {import("./types.js").Judged & {tone: import("./types.js").Tone, link: string, effects?: Problem[]}} Problem
 */

// rgmanager's states in which a service has an owner that runs it.
const PLACED = ["started", "starting", "stopping", "checking", "migrating"];
// Every cluster needs these daemons; the others are optional.
export const NEEDED = ["ccsd", "cmand", "fenced", "rgmanager"];

/** @param {string} screen @param {string} name */
export const link = (screen, name) => `#/${screen}/${encodeURIComponent(name)}`;

/** @param {State} state */
export const servicesOf = (state) => state.cluster?.services || [];

/**
 * The serving node and the others, as far as their consoles tell.
 * @param {State} state
 * @returns {Pick<import("./types.js").Peer, "name" | "daemons" | "links" | "routers" | "errors">[]}
 */
export const viewsOf = (state) =>
  [{ name: state.node, daemons: state.daemons, links: state.links || null, routers: state.routers, errors: state.errors }, ...state.peers || []];

/** @param {State} state */
export const routersOf = (state) => viewsOf(state).flatMap(({ name, routers }) => (routers || []).map((router) => ({ ...router, node: name })));

/**
 * A router of a pulse pair needs no cluster.
 * @param {State} state
 */
export const isPair = (state) => !state.quorum && Boolean(state.pulse || state.errors?.pulse);

/**
 * The node that runs a service, or "".
 * @param {Service} service
 */
export const placeOf = (service) => (PLACED.includes(service.state_name) ? service.owner : "");

/**
 * The node on which a service failed to stop, and may still hold resources, or "".
 * @param {Service} service
 */
export const failedOn = ({ state_name: state, last_owner: node }) => (state === "failed" && node !== "none" ? node : "");

/** @param {Service} service */
export const isRunning = (service) => ["started", "checking"].includes(service.state_name);

/** @param {Service} service */
const isSpare = (service) => Boolean(service.instance?.spare);

/** @param {State} state @param {string} name of a replicated service */
export const copiesOf = (state, name) => servicesOf(state).filter(({ replica }) => replica && shortName(replica.of) === shortName(name));

/** @param {Service} copy */
export const copyText = ({ replica }) => [replica?.role === "primary" ? "takes the writes" : replica?.why || "in sync",
  replica?.lag_bytes !== undefined && `lag ${bytes(replica.lag_bytes)}`].filter(Boolean).join(", ");

/** @param {Service} service */
export function reasonOf(service) {
  if (service.waits_for && service.state_name !== "failed") return `waits for ${service.waits_for}`;
  if (service.failures_in_a_row && isRunning(service)) return `has failed ${service.failures_in_a_row} times in a row`;
  if (service.replica && isRunning(service) && !service.frozen) return copyText(service);
  return service.decision || service.why;
}

/** @param {Service} service @returns {Status} */
export function serviceStatus(service) {
  const word = service.state_name;
  if (word === "failed") return { tone: "bad", word };
  if (service.frozen) return { tone: "warn", word: isRunning(service) ? "frozen" : `${word}, frozen` };
  if (isRunning(service) && service.failures_in_a_row) return { tone: "warn", word: "unstable" };
  if (isRunning(service) && service.replica) {
    const { role, in_sync: inSync } = service.replica;
    return inSync ? { tone: "ok", word: role } : { tone: "warn", word: "out of sync" };
  }
  if (isRunning(service)) return service.partial ? { tone: "warn", word: "partial" } : { tone: "ok", word: "running" };
  if (word === "disabled") return { tone: "off", word };
  if (isSpare(service)) return { tone: "off", word: "spare" };
  if (service.waits_for) return { tone: "warn", word: "waiting" };
  return { tone: word === "stopped" ? "warn" : "busy", word };
}

/**
 * Changes whenever a service does: the stamp for questions about services.
 * @param {State} state
 */
export const servicesStamp = (state) => servicesOf(state).map((s) => s.state_name + s.owner + s.last_transition).join();

/** @param {State} state */
export const fenceCheckOf = (state) => state.fence?.check || state.cluster?.fence_check;

/**
 * The nodes, with what each daemon knows about them.
 * @param {State} state
 */
export function nodesOf(state) {
  const names = new Set([...state.members || [], ...state.cluster?.nodes || []].map((node) => node.name));
  return [...names].map((name) => {
    const member = state.members?.find((m) => m.name === name);
    const node = state.cluster?.nodes.find((n) => n.name === name);
    const online = Boolean(member ? member.member : node?.online);
    // Without quorum, this node may be the one that is cut off.
    const unknown = !online && !state.quorum?.quorate;
    const victim = state.quorum?.quorate ? state.fence?.victims.find((v) => v.name === name) : undefined;
    /** @type {Status} */
    let status = { tone: "ok", word: "online" };
    if (victim) status = { tone: "bad", word: "awaits fencing" };
    else if (unknown) status = { tone: "off", word: "unknown" };
    else if (!online) status = { tone: "bad", word: "offline" };
    else if (node?.drained) status = { tone: "warn", word: "drained" };
    else if (state.quorum?.quorate && state.cluster?.services && !node?.rgmanager) status = { tone: "warn", word: "no rgmanager" };
    return { name, member, victim, online, status, drained: Boolean(node?.drained),
      services: servicesOf(state).filter((s) => placeOf(s) === name),
      checks: fenceCheckOf(state)?.methods.filter((m) => m.node === name) || [] };
  });
}

/** @type {Record<string, import("./types.js").Tone>} */
const TONES = { fault: "bad", warning: "warn", notice: "off" };

/** @param {import("./types.js").Judged} problem */
function linkOf({ kind, about }) {
  if (about.service) return link("services", about.service);
  if (about.router || about.daemon === "pulse" || kind.startsWith("pair-")) return "#/balancing";
  if (about.space) return "#/storage";
  if (kind.includes("maintenance") || kind === "services-locked") return "#/services";
  return about.node ? link("nodes", about.node) : "#/nodes";
}

/**
 * Worst first.
 * @param {State} state @returns {Problem[]}
 */
export const problemsOf = (state) =>
  (state.problems || []).map((problem) => ({ ...problem, tone: TONES[problem.severity] || "warn", link: linkOf(problem) }));

/**
 * Each cause with its effects, and with the tone of the worst among them.
 * @param {Problem[]} problems worst first @returns {Problem[]}
 */
export function byCause(problems) {
  /** @type {Map<string, Problem[]>} */
  const groups = new Map();
  for (const problem of problems) {
    const key = problem.caused_by || problem.key || problem.title;
    groups.set(key, [...groups.get(key) || [], problem]);
  }
  return [...groups.values()].map((all) => {
    const cause = all.find((problem) => !problem.caused_by) || all[0];
    return { ...cause, tone: all[0].tone, severity: all[0].severity, effects: all.filter((other) => other !== cause) };
  });
}

/** @param {State} state @returns {Status} */
function pairHeadline({ node, pulse }) {
  if (!pulse) return { tone: "bad", word: `${node} does not know the state of its pair` };
  if (pulse.state === "active") return { tone: "ok", word: `${node} is the active router` };
  if (pulse.partner_state === "active") return { tone: "ok", word: `${node} stands by, and its partner serves` };
  return { tone: "warn", word: `${node} sees no active router` };
}

/** @param {State} state @returns {Status} */
function servicesHeadline(state) {
  if (isPair(state)) return pairHeadline(state);
  if (!state.quorum) return { tone: "bad", word: `${state.node} does not see a cluster` };
  if (!state.quorum.quorate) return { tone: "bad", word: "The cluster has no quorum" };
  // A list that rgmanager gave before it fell silent may be old.
  if (!state.cluster?.services || state.daemons?.rgmanager === "silent") {
    return { tone: "bad", word: `${state.node} does not know the state of the services` };
  }
  if (state.cluster.maintenance) return { tone: "warn", word: "The cluster is in maintenance mode" };
  const all = servicesOf(state).filter((s) => !isSpare(s) && !s.replica);
  const running = all.filter(isRunning);
  const down = all.filter((s) => !isRunning(s) && s.state_name !== "disabled");
  if (down.length === 1) {
    const { tone, word } = serviceStatus(down[0]);
    return { tone, word: `${shortName(down[0].name)} ${word === "failed" ? "has" : "is"} ${word}`,
      ...word === "waiting" && { detail: `It ${reasonOf(down[0])}.` } };
  }
  if (down.length) {
    return { tone: down.some((s) => s.state_name === "failed") ? "bad" : "warn",
      word: `${down.length.toLocaleString("en")} of ${count(all.length, "service")} do not run` };
  }
  if (!running.length) return { tone: "off", word: all.length ? "Every service is disabled" : "The cluster has no services yet" };
  const places = new Set(running.map(placeOf));
  const where = places.size === 1 ? running[0].owner : count(places.size, "node");
  const who = running.length === 1 ? `${shortName(running[0].name)} runs`
    : `${running.length === all.length ? "All " : ""}${count(running.length, "service")} run`;
  const disabled = all.length - running.length;
  return { tone: "ok", word: `${who} on ${where}${disabled ? `; ${disabled} disabled` : ""}` };
}

/**
 * It is never green above a red problem.
 * @param {State} state @returns {Status}
 */
export function headline(state) {
  const status = servicesHeadline(state);
  const worst = status.tone === "ok" && problemsOf(state).find(({ tone }) => tone === "bad");
  return worst ? { tone: "warn", word: `${status.word}, despite a fault`, detail: `${worst.title}.` } : status;
}

/**
 * How many more members may fail, those with most votes first, before quorum is lost.
 * @param {State} state
 */
export function spareNodes({ quorum, members }) {
  const votes = (members || []).filter((m) => m.member).map((m) => m.votes).sort((a, b) => b - a);
  let spare = quorum ? quorum.total_votes - quorum.quorum : 0;
  return votes.slice(0, -1).filter((vote) => (spare -= vote) >= 0).length;
}
