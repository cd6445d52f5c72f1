// SPDX-License-Identifier: GPL-2.0-or-later
// What a state means: the status of each thing, the problems, and the one sentence that sums them up. No DOM here.
import { count, shortName } from "./format.js";

/**
 * @typedef {import("./types.js").State} State
 * @typedef {import("./types.js").Service} Service
 * @typedef {{tone: import("./types.js").Tone, word: string}} Status
 * @typedef {{tone: "bad" | "warn", title: string, cause: string, link: string, since?: number, remedy?: string}} Problem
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

/** @param {Service} service */
export function reasonOf(service) {
  if (service.waits_for && service.state_name !== "failed") return `waits for ${service.waits_for}`;
  if (service.failures_in_a_row && isRunning(service)) return `has failed ${service.failures_in_a_row} times in a row`;
  return service.decision || service.why;
}

/** @param {Service} service @returns {Status} */
export function serviceStatus(service) {
  const word = service.state_name;
  if (word === "failed") return { tone: "bad", word };
  if (service.frozen) return { tone: "warn", word: isRunning(service) ? "frozen" : `${word}, frozen` };
  if (isRunning(service) && service.failures_in_a_row) return { tone: "warn", word: "unstable" };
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

/** @param {State} state @returns {Problem[]} */
function clusterProblems(state) {
  /** @type {Problem[]} */
  const found = [];
  const { quorum } = state;
  if (isPair(state)) return found;
  if (!quorum) {
    found.push({ tone: "bad", title: `The quorum is not known on ${state.node}`, link: "#/nodes",
      cause: state.errors.quorum || "corosync does not answer." });
  } else if (!quorum.quorate) {
    found.push({ tone: "bad", title: "The cluster has no quorum", link: "#/nodes",
      cause: `${state.node} sees ${count(quorum.total_votes, "vote")} and needs ${quorum.quorum}. ` +
        "The state of the other nodes is unknown: they may have quorum and run the services. Look at their consoles." });
  }
  for (const { name: node, daemons, errors, links } of viewsOf(state)) {
    for (const name of NEEDED.filter((daemon) => daemons?.[daemon] && daemons[daemon] !== "up")) {
      found.push({ tone: "bad", link: link("nodes", node),
        title: `${name} ${daemons?.[name] === "silent" ? "does not answer" : "does not run"} on ${node}`,
        cause: Object.values(errors).find((text) => text.includes(name)) || "What it knows is missing there." });
    }
    for (const down of node === state.node && links || []) {
      const other = state.members?.find(({ id, member }) => member && id === down.nodeid);
      if (other && !down.up && links?.some(({ nodeid, up }) => up && nodeid === down.nodeid)) {
        found.push({ tone: "warn", link: link("nodes", other.name), title: `Link ${down.link} from ${node} to ${other.name} is down`,
          cause: "The nodes still reach each other by another link." });
      }
    }
  }
  if (state.cluster?.maintenance) {
    found.push({ tone: "warn", title: `Maintenance mode: ${state.cluster.maintenance}`, link: "#/services",
      cause: "rgmanager starts, stops and checks nothing. No service fails over." });
  }
  return found;
}

/** @param {ReturnType<typeof nodesOf>[0]} node @returns {Problem[]} */
function nodeProblems({ name, victim, online, status, checks }) {
  const to = link("nodes", name);
  if (status.word === "unknown") return [];
  if (victim) {
    return [{ tone: "bad", title: `${name} must be fenced`, cause: victim.why, remedy: victim.remedy, link: to,
      since: victim.since_us / 1e6 }];
  }
  /** @type {Problem[]} */
  const found = checks.filter((check) => check.result === "failed").map((check) =>
    ({ tone: "warn", title: `Fence method ${check.name} of ${name} fails`, cause: check.why, link: to }));
  if (!online) found.unshift({ tone: "warn", title: `${name} is offline`, cause: "It is not a cluster member.", link: to });
  else if (status.tone === "warn") {
    found.push({ tone: "warn", title: `${name} ${status.word === "drained" ? "is" : "has"} ${status.word}`, link: to,
      cause: "No service starts there." });
  }
  return found;
}

/** @param {Service} service @returns {Problem[]} */
function serviceProblems(service) {
  const { tone, word } = serviceStatus(service);
  if (tone !== "bad" && tone !== "warn") return [];
  const where = failedOn(service) && ` on ${failedOn(service)}`;
  return [{ tone, title: `${shortName(service.name)} ${word === "failed" ? "has" : "is"} ${word}${where}`, cause: reasonOf(service),
    remedy: service.remedy, since: service.last_transition, link: link("services", service.name) }];
}

/** @param {ReturnType<typeof routersOf>[0]} router @returns {Problem[]} */
function routerProblems({ name, state, reload_error: refusal }) {
  const to = "#/balancing";
  if (state === "silent") {
    return [{ tone: "bad", title: `The router ${name} does not answer`, cause: "The state of its servers is not known.", link: to }];
  }
  return refusal ? [{ tone: "warn", title: `The router ${name} has refused its configuration`, link: to,
    cause: `It goes on with the earlier one, and its next start may fail. ${refusal}` }] : [];
}

/** @param {State} state @returns {Problem[]} */
function balancerProblems(state) {
  return routersOf(state).flatMap((router) => router.virtuals || []).flatMap((virtual) => {
    const down = virtual.servers.filter((server) => server.state === "down");
    return down.length ? [{ tone: down.length === virtual.servers.length ? "bad" : "warn", link: "#/balancing",
      title: `${virtual.name}: ${down.length} of ${count(virtual.servers.length, "real server")} down`,
      cause: `${down[0].name}: ${down[0].last_check?.why || "not checked yet"}` }] : [];
  });
}

/** @param {State} state @returns {Problem[]} */
function pairProblems({ pulse, errors }) {
  /** @type {[unknown, Problem["tone"], string, string | undefined][]} */
  const all = [
    [errors.pulse, "bad", "pulse does not answer", errors.pulse],
    [pulse?.failure, "bad", "This router cannot serve", pulse?.failure],
    [pulse?.stop, "bad", "This router cannot stop", `The stop ${pulse?.stop}.`],
    [pulse?.partner === "silent", "warn", "The partner is silent", "No other router can take over."],
    [pulse?.file?.startsWith("differs"), "warn", "The two routers have different lvs.cf files", "Copy the right one to the other router."]];
  return all.filter(([found]) => found).map(([, tone, title, cause = ""]) => ({ tone, title, cause, link: "#/balancing" }));
}

/**
 * Worst first.
 * @param {State} state
 */
export function problemsOf(state) {
  const all = [...clusterProblems(state), ...nodesOf(state).flatMap(nodeProblems),
    ...servicesOf(state).flatMap(serviceProblems), ...routersOf(state).flatMap(routerProblems),
    ...balancerProblems(state), ...pairProblems(state)];
  return [...all.filter((p) => p.tone === "bad"), ...all.filter((p) => p.tone !== "bad")];
}

/** @param {State} state @returns {Status} */
function pairHeadline({ node, pulse }) {
  if (!pulse) return { tone: "bad", word: `${node} does not know the state of its pair` };
  if (pulse.state === "active") return { tone: "ok", word: `${node} is the active router` };
  if (pulse.partner.startsWith("active")) return { tone: "ok", word: `${node} stands by, and its partner serves` };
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
  const all = servicesOf(state).filter((s) => !isSpare(s));
  const running = all.filter(isRunning);
  const down = all.filter((s) => !isRunning(s) && s.state_name !== "disabled");
  if (down.length === 1) {
    const { tone, word } = serviceStatus(down[0]);
    const what = word === "waiting" ? reasonOf(down[0]) : `${word === "failed" ? "has" : "is"} ${word}`;
    return { tone, word: `${shortName(down[0].name)} ${what}` };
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
  return worst ? { tone: "warn", word: `${status.word}, but ${worst.title.replace(/^Th(?=(e|is) )/, "th")}` } : status;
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
