// SPDX-License-Identifier: GPL-2.0-or-later
// The log lines of all nodes around one moment, in the order of time.
import { h, valueOf } from "./dom.js";
import { clock, count, date } from "./format.js";
import { askAll, gapNotice } from "./peers.js";
import { now, redraw } from "./store.js";
import { button, empty, loaded, segments } from "./widgets.js";

/** @typedef {import("./types.js").State} State @typedef {{node: string, time_ms: number, source: string, text: string}} Line */

const MOST_LINES = 1000;
const WIDTHS = { 15: "± 15 s", 300: "± 5 min", 3600: "± 1 h" };

const chosen = { seconds: "300", text: "", grave: false };

/** @param {Partial<typeof chosen>} change */
function choose(change) {
  Object.assign(chosen, change);
  redraw();
}

/** @param {Line} line */
const toneOf = ({ text }) => /^(\S+ +){0,3}(error|crit|alert|emerg) /.test(text) && "bad" || /^(\S+ +){0,3}warning /.test(text) && "warn" || "";

/** @param {Line} line */
const lineItem = (line) => h("li", { class: toneOf(line) },
  h("time.dim", null, `${clock(line.time_ms / 1000)}.${String(line.time_ms % 1000).padStart(3, "0")}`),
  h("b", null, line.node), h("span.dim", null, line.source.replace(/\.(log|txt).*/, "")),
  h("span", null, line.text.replace(line.source === "journal.txt" ? /^\S+ / : /^\[\d+\] +(\S+ corosync +)?((info|notice) +)?/, "")));

/** @param {State} state @param {{time: number, seconds: number, text?: string, grave?: boolean}} wanted without a time, up to now */
export function logLines(state, { time, seconds, text = "", grave = false }) {
  const { answers, waiting, gaps } = askAll(state, "logs", { seconds: String(seconds), ...time ? { time: String(time) } : {} });
  const words = text.toLowerCase().split(" ");
  const moment = 1000 * (time || now());
  /** @type {Line[]} */
  const found = answers.flatMap(({ node, data }) => data.lines.map((/** @type {Line} */ line) => ({ ...line, node })))
    .filter((line) => (!grave || toneOf(line)) && words.every((word) => `${line.node} ${line.source} ${line.text}`.toLowerCase().includes(word)));
  const lines = found.sort((a, b) => Math.abs(a.time_ms - moment) - Math.abs(b.time_ms - moment)).slice(0, MOST_LINES)
    .sort((a, b) => a.time_ms - b.time_ms);
  const leftOut = answers.reduce((sum, { data }) => sum + data.left_out, found.length - lines.length);
  return [gapNotice("Lines may be missing.", gaps),
    leftOut > 0 && h("p.dim", null, `Left out, and not searched: ${count(leftOut, "line")} further from this moment. A report has them.`),
    lines.length > 0 && h(time ? "div.log" : "div.log.latest", { tabindex: 0, role: "group", "aria-label": "Log lines" },
      h("ol", null, lines.map(lineItem))),
    waiting ? loaded({}, () => null) : !lines.length && empty(text || grave ? "No line matches the filter." : "Nothing was logged in this time.")];
}

/** @param {State} state @param {number} time NaN for the latest lines */
export function logsTab(state, time) {
  const onchange = (/** @type {Event} */ event) => {
    const typed = Date.parse(valueOf(event)) / 1000;
    // A change of the address would take the focus from the field.
    if (typed > 0) history.replaceState(null, "", `#/history/logs/${typed}`);
    redraw();
  };
  const typing = document.activeElement?.matches("[name=time]");
  return [
    h("div.tools", null,
      h("input", { name: "time", type: "datetime-local", step: 1, "aria-label": "Time", "data-free": typing, onchange,
        value: date(time || now()).replace(" ", "T") }),
      time > 0 && button("Now", () => (location.hash = "#/history/logs")),
      segments("Span", WIDTHS, chosen.seconds, (seconds) => choose({ seconds })),
      h("input.filter", { type: "search", "aria-label": "Filter", placeholder: "Node, daemon or text", value: chosen.text,
        oninput: (/** @type {Event} */ event) => choose({ text: valueOf(event) }) }),
      h("label.line", null, h("input", { type: "checkbox", checked: chosen.grave, onchange: () => choose({ grave: !chosen.grave }) }),
        "Only warnings and errors")),
    logLines(state, { ...chosen, time, seconds: Number(chosen.seconds) })];
}
