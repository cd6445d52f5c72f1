// SPDX-License-Identifier: GPL-2.0-or-later
// The charts of a service and of a virtual server, from what all nodes have recorded.
import { chart, sum } from "./chart.js";
import { h } from "./dom.js";
import { bytes, length, percent } from "./format.js";
import { askAll } from "./peers.js";
import { now, redraw } from "./store.js";
import { loaded, segments } from "./widgets.js";

/**
 * @typedef {import("./types.js").State} State
 * @typedef {import("./chart.js").Chart} Chart
 * @typedef {Record<string, Record<string, number>>[]} Slot what each node has recorded for one column
 */

const SAMPLE_S = 15;
const COLOURS = 6;

let span = "hour";

export const spanChoice = () => segments("Span of the charts", { hour: "Hour", day: "Day", month: "Month" }, span, (value) => {
  span = value;
  redraw();
});

/** @param {Slot} slot @param {string} rule @param {string} field */
const valuesOf = (slot, rule, field) => slot.map((point) => point[rule]?.[field]).filter((value) => value !== undefined);

/** @param {Slot[]} slots @param {string} rule @param {string} prefix */
const fieldsOf = (slots, rule, prefix) =>
  [...new Set(slots.flat().flatMap((point) => Object.keys(point[rule] || {})))].filter((field) => field.startsWith(prefix)).sort();

/** @param {Chart["columns"]} columns */
const peakOf = (columns) => Math.max(...columns.map((values) => sum(values || [])));

/**
 * Every node counts the same service, but at other instants. So the first node counts, unless it was away for more than a sample.
 * @param {Slot[]} slots @returns {Chart}
 */
function availability(slots) {
  const columns = slots.map((slot) => {
    const counts = slot.map((point) => ["up_ms", "planned_ms", "down_ms"].map((field) => point.sum?.[field] || 0));
    return counts.find((values) => sum(values) && sum(values) > peakOf(counts) - 1500 * SAMPLE_S) || [0, 0, 0];
  });
  const [up, planned, down] = [0, 1, 2].map((k) => sum(columns.map((values) => values[k])));
  return { title: "Up and down", shares: true, say: length, columns: columns.map((values) => (sum(values) ? values : null)),
    summary: up + down ? `${percent(up / (up + down))} up${down ? `, ${length(down)} down` : ""}` : planned && "off as planned" || "",
    layers: [{ label: "up", colour: "good" }, { label: "planned stop", colour: "off" }, { label: "down", colour: "bad" }] };
}

/** @param {Slot[]} slots @returns {Chart[]} */
function replication(slots) {
  const fields = fieldsOf(slots, "max", "lag_bytes/");
  const lags = slots.map((slot) => fields.flatMap((field) => valuesOf(slot, "max", field))).map((all) => (all.length ? [Math.max(...all)] : null));
  const safe = slots.map((slot) => valuesOf(slot, "min", "standbys"))
    .map((all) => (all.length ? [Number(!all.includes(0)), Number(all.includes(0))] : null));
  return safe.some(Boolean) ? [
    { title: "Replication lag", summary: lags.some(Boolean) ? `peak ${bytes(peakOf(lags))}` : "no standby has replicated", columns: lags, say: bytes,
      layers: [{ label: "slowest standby", colour: "c0" }] },
    { title: "A standby in sync", summary: safe.some((values) => values?.[1]) ? "not always" : "at each sample", columns: safe, shares: true,
      say: (value) => (value ? "yes" : "no"), layers: [{ label: "in sync", colour: "good" }, { label: "without one", colour: "warn" }] }] : [];
}

/**
 * A router counts only on the node where it runs, so the nodes add up.
 * @param {Slot[]} slots @returns {Chart}
 */
function rates(slots) {
  const fields = fieldsOf(slots, "sum", "connections/");
  const groups = fields.length > COLOURS || !fields.length ? [fields] : fields.map((field) => [field]);
  const say = (/** @type {number} */ rate) => `${Number(rate.toPrecision(3)).toLocaleString("en")}/s`;
  const columns = slots.map((slot) => {
    const seconds = sum(valuesOf(slot, "sum", "ms")) / 1000;
    return seconds ? groups.map((group) => sum(group.flatMap((field) => valuesOf(slot, "sum", field))) / seconds) : null;
  });
  return { title: "New connections", summary: `peak ${say(peakOf(columns))}`, columns, say,
    layers: groups.map((group, k) => ({ label: group.length === 1 ? group[0].replace("connections/", "") : "all servers", colour: `c${k}` })) };
}

/** @param {Slot[]} slots @returns {Chart} */
function servers(slots) {
  const columns = slots.map((slot) => {
    const serving = Math.min(...valuesOf(slot, "min", "serving"));
    return Number.isFinite(serving) ? [serving, Math.max(...valuesOf(slot, "max", "servers")) - serving] : null;
  });
  const counts = columns.flatMap((values) => values?.[0] ?? []);
  return { title: "Real servers", summary: counts.length ? `fewest serving: ${Math.min(...counts)}` : "", columns, say: String,
    layers: [{ label: "serving", colour: "good" }, { label: "down, drained or disabled", colour: "warn" }] };
}

/** @param {State} state @param {string} name @param {(slots: Slot[]) => Chart[]} chartsOf */
function trends(state, name, chartsOf) {
  const { answers, waiting, gaps } = askAll(state, "series", { name, span }, Math.floor(now() / SAMPLE_S));
  if (!answers.length) return loaded({ error: waiting ? undefined : gaps.join(" ") }, () => null);
  const [{ data: axis }] = answers;
  /** @type {Slot[]} */
  const slots = [...axis.points.keys()].map((i) => answers.flatMap(({ data }) => data.points[i + (axis.begin - data.begin) / axis.step] || []));
  return [slots.flat().some((point) => point.sum) ? h("div.charts", null, chartsOf(slots).map((one) => chart(axis, one)))
    : h("p.dim", null, `Nothing is recorded yet. The console takes a sample every ${SAMPLE_S} seconds.`),
  gaps.length > 0 && h("small", null, `Records may be missing. ${gaps.join(" ")}`)];
}

/** @param {State} state @param {string} service */
export const serviceTrends = (state, service) => trends(state, service, (slots) => [availability(slots), ...replication(slots)]);

/** @param {State} state @param {string} path ROUTER/VIRTUAL */
export const virtualTrends = (state, path) => trends(state, `virtual:${path}`, (slots) => [rates(slots), servers(slots)]);
