// SPDX-License-Identifier: GPL-2.0-or-later
// Joins what the nodes have on record into one list of events. No DOM here.
import { capital, duration, shortName } from "./format.js";
import { moveTime, moveTitle } from "./moves.js";

/**
 * @typedef {import("./types.js").Tone} Tone
 * @typedef {import("./types.js").Move} Move
 * @typedef {import("./peers.js").Survey["answers"]} Answers
 * @typedef {object} Entry
 * @property {number} time
 * @property {"services" | "fencing" | "changes" | "users"} kind
 * @property {string} key the same for one event on all nodes
 * @property {Tone} tone
 * @property {string} title
 * @property {string} cause
 * @property {Move} [move]
 * @property {number} [version]
 */

// Each node notes an event by its own clock.
const SAME_EVENT_S = 3;
const SAME_START_S = 30;
/** @type {Record<string, [Tone, string]>} */
const FENCING = {
  victim: ["bad", "NODE must be fenced"], failed: ["bad", "The fencing of NODE failed"], fenced: ["warn", "NODE was fenced"],
  "fell back": ["warn", "The next fence method of NODE was tried"], "stays off": ["warn", "NODE stays off"],
  expelled: ["warn", "NODE was expelled"], alarm: ["bad", "NODE outlived its fencing"], unseen: ["off", "A starting node waited for NODE"],
  joined: ["ok", "NODE joined the cluster"], back: ["ok", "NODE is back"], left: ["off", "NODE left the cluster"],
};

/** @param {Move} move @returns {Entry} */
function moveEntry(move) {
  const [first] = move.stages;
  const forced = move.stages.some(({ stage }) => /^lost$|failed$/.test(stage));
  const failure = move.state === "started" ? undefined : move.stages.filter(({ stage }) => stage.endsWith("failed")).pop();
  const what = { "start failed": "failed to start", "check failed": "failed its check" }[failure?.stage || ""] || "failed";
  const title = failure ? `${shortName(move.service)} ${what}${failure.node ? ` on ${failure.node}` : ""}` : moveTitle(move);
  return { time: move.time, kind: "services", key: `${move.service} ${move.from} ${first?.stage}`, move,
    tone: move.state === "failed" && "bad" || forced && "warn" || move.state === "started" && "ok" || "off",
    title: title + (move.state === "started" ? ` in ${duration(moveTime(move))}` : ""),
    cause: !failure && first?.stage === "lost" ? `${move.from} was lost` : (failure || first)?.why || "" };
}

/** @typedef {{t: number, node: string, event: string, why: string, details: string}} Row */

/** @param {Row} row */
const isUnseen = ({ event, details }) => event === "victim" && /\breason=(startup|absent)\b/.test(details);

/**
 * A node that boots lists the others as victims until it has found them. That counts only if a fencing follows.
 * @param {Row} row @param {number} i @param {Row[]} rows of one node's record @returns {Entry[]}
 */
function fenceEntries(row, i, rows) {
  const { t, node, why } = row;
  const next = rows.slice(i + 1).find((other) => other.node === node);
  const before = rows.slice(0, i).filter((other) => other.node === node && t - other.t > 0.1).pop();
  const joins = ["joined", "returned"].includes(row.event);
  const event = joins ? "joined" : row.event;
  if (isUnseen(row) && !["fenced", "failed", "fell back"].includes(next?.event || "")) return [];
  if (row.event === "returned" && before && isUnseen(before)) return [];
  // Nodes that start together each create a fence domain, and join again when those merge.
  if (joins && before?.event === "joined" && t - before.t < SAME_START_S) return [];
  const shown = isUnseen(row) && "unseen" || joins && before && !isUnseen(before) && "back" || event;
  const [tone, title] = FENCING[shown] || ["warn", `NODE: ${event}`];
  return [{ time: t, kind: "fencing", key: `${node} ${event}`, tone, title: title.replace("NODE", node), cause: why }];
}

/**
 * A node that is cut off takes the services of the others for lost, although they run on.
 * @param {Move} move
 */
const hasHappened = ({ stages }) => stages.length > 1 || stages[0]?.stage !== "lost";

/**
 * Lists once what several nodes have seen. A node that crashed during a move knows only its beginning.
 * @param {Answers} answers of /api/events
 */
function clusterEntries(answers) {
  /** @type {Map<string, {entry: Entry, nodes: string[]}[]>} */
  const byKey = new Map();
  for (const { node, data } of answers) {
    for (const entry of [...data.fencing.flatMap(fenceEntries), ...data.moves.filter(hasHappened).map(moveEntry)]) {
      const known = byKey.get(entry.key) || [];
      const same = known.find((other) => Math.abs(other.entry.time - entry.time) <= (other.nodes.includes(node) ? 0.1 : SAME_EVENT_S));
      if (!same) byKey.set(entry.key, [...known, { entry, nodes: [node] }]);
      else if (entry.move?.stages.length > Number(same.entry.move?.stages.length)) same.entry = entry;
      same?.nodes.push(node);
    }
  }
  return [...byKey.values()].flat().map(({ entry }) => entry);
}

/** @param {Record<string, any>} row of /api/config/history @returns {Entry} */
const versionEntry = ({ version, when_us: us, who, node }) => ({ time: us / 1e6, kind: "changes", key: `version ${version}`, version, tone: "off",
  title: `Configuration version ${version} was applied`, cause: capital([who && `by ${who}`, node && `on ${node}`].filter(Boolean).join(" ")) });

/**
 * An action has one line for its start and one for its end. They become one entry, at the start.
 * @param {Answers[0]} answer of /api/audit @returns {Entry[]}
 */
function userEntries({ node, data }) {
  /** @type {Record<string, any>[]} newest first */
  const rows = [];
  for (const row of [...data.audit].reverse()) {
    const begun = row.status !== "started" && rows.find((one) => one.status === "started" && one.user === row.user && one.command === row.command);
    if (begun) begun.status = row.status;
    else rows.unshift({ ...row });
  }
  // A change of the configuration that succeeded has the entry of its version.
  return rows.reverse().filter(({ action, status }) => action !== "configure" || status !== "ok").map((row) => {
    const { time, user, address, action, command, status } = row;
    const what = action === "login" ? ` ${status === "ok" ? "logged in" : "could not log in"}` : `: ${action}`;
    return { time, kind: "users", key: `${node} ${user} ${action} ${command}`, title: (user || "An unknown user") + what,
      tone: ["ok", "forwarded", "requested", "started"].includes(status) ? "off" : "warn",
      cause: [command, status !== "ok" && status, `on ${node}, from ${address}`].filter(Boolean).join(" · ") };
  });
}

/**
 * A move stands at its end. Its own time is rounded down to a second, so a failover could seem to precede its fencing.
 * @param {Entry} entry @param {Entry[]} fencings
 */
function placeOf({ time, move }, fencings) {
  if (!move) return time;
  const end = time + (moveTime(move) - (move.silent_ms || 0)) / 1000;
  const fenced = fencings.find((other) => other.key === `${move.from} fenced` && other.time > end && other.time < end + 1);
  return Math.floor(fenced?.time || end) + 0.999;
}

/**
 * Newest first, by `at`.
 * @param {Answers} events @param {Record<string, any>[]} versions @param {Answers} audits
 */
export function entriesOf(events, versions, audits) {
  const all = [...audits.flatMap(userEntries), ...versions.map(versionEntry), ...clusterEntries(events)];
  const fencings = all.filter(({ kind }) => kind === "fencing");
  return all.map((entry) => ({ ...entry, at: placeOf(entry, fencings) })).sort((a, b) => a.at - b.at).reverse();
}
