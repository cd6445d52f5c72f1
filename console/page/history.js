// SPDX-License-Identifier: GPL-2.0-or-later
// History: one timeline of the cluster, the logs at #/history/logs/TIME, and the report.
import { h, valueOf } from "./dom.js";
import { clock, count, day } from "./format.js";
import { logLines, logsTab } from "./logs.js";
import { servicesStamp } from "./model.js";
import { moveBar, moveSteps, moveTime } from "./moves.js";
import { askAll, gapNotice } from "./peers.js";
import { reportTab } from "./report.js";
import { query, redraw, refresh, refusal, store } from "./store.js";
import { entriesOf } from "./timeline.js";
import { button, empty, heading, loaded, mark, notice, section, segments, tabs } from "./widgets.js";

/** @typedef {import("./types.js").State} State @typedef {ReturnType<typeof entriesOf>[0]} Entry */

const PAGE = 50;
const LOG_MARGIN_S = 5;
// A node fell silent well before the others gave it up.
const LOSS_MARGIN_S = 30;
const KINDS = { "": "All", services: "Services", fencing: "Nodes", changes: "Changes" };

const shown = { kind: "", text: "", most: PAGE, open: "" };

/** @param {Partial<typeof shown>} change */
function show(change) {
  Object.assign(shown, change);
  redraw();
}

/**
 * The tags of a version that the other lacks, whatever the layout. The version's number, also in a secret's placeholder, is ignored.
 * @param {{xml: string}[]} versions
 */
function linesOnlyIn(...versions) {
  const [own, other] = versions.map(({ xml }) =>
    xml.replace(/ config_version="\d+"|(?<=\*\*\*)\d+\.\d+/g, "").split(/(?=<)/).map((tag) => tag.trim().replace(/\s+/g, " ")));
  const left = new Map();
  for (const line of other) left.set(line, (left.get(line) || 0) + 1);
  return own.filter((line) => !/^(<[/?]|$)/.test(line) && left.set(line, (left.get(line) || 0) - 1).get(line) < 0);
}

/** @param {number} version @param {Entry[]} entries */
function changedLines(version, entries) {
  const before = Math.max(0, ...entries.map((entry) => entry.version || 0).filter((other) => other < version));
  if (!before) return h("p.dim", null, "No earlier version is on record.");
  return loaded(query(`config?version=${before}`), (old) => loaded(query(`config?version=${version}`), (fresh) => {
    const lines = [...linesOnlyIn(old, fresh).map((line) => h("del", null, `- ${line}\n`)),
      ...linesOnlyIn(fresh, old).map((line) => h("ins", null, `+ ${line}\n`))];
    return lines.length ? h("pre.changes", null, lines) : h("p.dim", null, "Only hidden values, order or layout differ.");
  }));
}

/** @param {State} state @param {Entry} entry @param {Entry[]} entries */
function details(state, { time, move, version, tone }, entries) {
  const margin = tone === "bad" || move?.stages[0]?.stage === "lost" ? LOSS_MARGIN_S : LOG_MARGIN_S;
  const half = move ? Math.min(1800, Math.ceil(moveTime(move) / 2000)) : 0;
  const middle = Math.floor(time) + half;
  return h("div.details", null,
    move && h("div.failover", null, moveBar(move), moveSteps(move)),
    version && changedLines(version, entries),
    store.session?.role === "admin" ? [
      h("div.line", null, h("h3.grow", null, "Logs of all nodes"), h("a", { href: `#/history/logs/${middle}` }, "More of the logs")),
      logLines(state, { time: middle, seconds: half + margin })] : h("small", null, "An administrator also sees the log lines here."));
}

/** @param {State} state @param {Entry} entry @param {Entry[]} entries */
function row(state, entry, entries) {
  const key = `${entry.time} ${entry.key}`;
  const open = shown.open === key;
  return h("li", { "data-key": key, "data-kind": entry.kind },
    h("button.event", { type: "button", "aria-expanded": String(open), onclick: () => show({ open: open ? "" : key }) },
      h("time.dim", null, clock(entry.at)), mark(entry.tone), h("b.name", null, entry.title), h("small", null, entry.cause)),
    open && details(state, entry, entries));
}

/** @param {State} state */
function timeline(state) {
  const isAdmin = store.session?.role === "admin";
  const version = state.quorum?.config_version;
  const stamp = JSON.stringify([servicesStamp(state), state.fence, version]);
  const events = askAll(state, "events", {}, stamp);
  const audits = isAdmin ? askAll(state, "audit", {}, stamp) : { answers: [], gaps: [], waiting: false };
  const versions = state.daemons?.ccsd === "down" ? { data: undefined, error: undefined } : query("config/history", version);
  const entries = entriesOf(events.answers, versions.data?.history || [], audits.answers);
  const words = shown.text.toLowerCase().split(" ");
  const found = entries.filter(({ kind, title, cause }) =>
    (!shown.kind || kind === shown.kind) && words.every((word) => `${title} ${cause}`.toLowerCase().includes(word)));
  const listed = found.slice(0, shown.most);
  return [
    h("div.tools", null, segments("Kind of event", isAdmin ? { ...KINDS, users: "Users" } : KINDS, shown.kind, (kind) => show({ kind })),
      h("input.filter", { type: "search", "aria-label": "Filter", placeholder: "Service, node or user", value: shown.text,
        oninput: (/** @type {Event} */ event) => show({ text: valueOf(event) }) })),
    gapNotice("Events may be missing.", [...events.gaps, ...audits.gaps, ...versions.error ? [versions.error] : []]),
    [...new Set(listed.map(({ at }) => day(at)))].map((title) =>
      section(title, h("ol.timeline", null, listed.filter(({ at }) => day(at) === title).map((entry) => row(state, entry, entries))))),
    events.waiting || audits.waiting ? loaded({}, () => null)
      : !found.length && empty(entries.length ? "No event matches the filter." : "Nothing is on record."),
    found.length > listed.length && h("div.buttons", null, button("Show older", () => show({ most: shown.most + PAGE })),
      h("span.dim", null, count(found.length - listed.length, "more event")))];
}

/** @param {State} state @param {string} tab @param {string[]} more */
export function view(state, tab, [time]) {
  const top = [heading("History", tab !== "report" && button("Refresh", refresh)),
    tabs("History", "#/history", tab, { "": "Timeline", logs: "Logs", report: "Report" })];
  if (tab !== "logs" && tab !== "report") return [top, timeline(state)];
  if (store.session?.role !== "admin") return [top, notice("warn", refusal("admin"))];
  return [top, tab === "logs" ? logsTab(state, Number(time)) : reportTab(state)];
}
