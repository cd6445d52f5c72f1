// SPDX-License-Identifier: GPL-2.0-or-later
// History: moves of services, fencing, and what users did in this node's console.
import { h } from "./dom.js";
import { date, duration } from "./format.js";
import { servicesStamp } from "./model.js";
import { moveBar, moveSteps, moveTime, moveTitle } from "./moves.js";
import { query, store } from "./store.js";
import { empty, heading, loaded, section, table } from "./widgets.js";

const MOST_ROWS = 100;

/** @param {string[]} columns @param {any[]} entries newest first @param {(entry: any) => import("./types.js").Child[]} cells */
const newest = (columns, entries, cells) => (entries.length ? [
  table(columns, entries.slice(0, MOST_ROWS).map((entry) => ({ key: `${entry.t || entry.time}${entry.service}`, cells: cells(entry) }))),
  entries.length > MOST_ROWS && h("small", null, `The newest ${MOST_ROWS} of ${entries.length} entries.`),
] : empty("Nothing is on record."));

/** @param {number | string} time */
const when = (time) => h("time.dim", null, typeof time === "number" ? date(time) : time);

/** @param {import("./types.js").State} state */
export function view(state) {
  return [
    heading("History"),
    section("Services", loaded(query("history", servicesStamp(state)), ({ history }) =>
      newest(["Time", "Move", "Took", "Stages"], [...history].reverse(), (move) => [when(move.time),
        h("details", null, h("summary.name", null, moveTitle(move)), moveSteps(move)), duration(moveTime(move)), moveBar(move)]))),
    section("Fencing", loaded(query("fence/history", JSON.stringify(state.fence)), (events) =>
      newest(["Time", "Node", "Event", "Reason"], [...events].reverse(), ({ t, node, event, why }) => [when(t), node, event, why]))),
    store.session?.role === "admin" && section(`Audit log of ${state.node}`, loaded(query("audit"), ({ audit }) =>
      newest(["Time", "User", "From", "Action", "Status"], audit, ({ time, user, address, action, command, status }) =>
        [when(time), h("span.name", null, user), h("code", null, address), h("code", null, command || action), status]))),
  ];
}
