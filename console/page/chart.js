// SPDX-License-Identifier: GPL-2.0-or-later
// A chart of stacked columns over time. Each column tells its values in words, and one of a minute leads an administrator to the logs.
import { h } from "./dom.js";
import { date } from "./format.js";
import { store } from "./store.js";

/**
 * @typedef {object} Chart
 * @property {string} title
 * @property {string} summary
 * @property {{label: string, colour: string}[]} layers from the bottom; the colour is a class
 * @property {(number[] | null)[]} columns a value for each layer; null where nothing was recorded
 * @property {(value: number) => string} say
 * @property {boolean} [shares] each column is drawn at full height
 */

/** @param {number[]} values */
export const sum = (values) => values.reduce((total, value) => total + value, 0);

/** @param {{begin: number, step: number}} axis @param {Chart} chart */
export function chart({ begin, step }, { title, summary, layers, columns, say, shares }) {
  const top = Math.max(...columns.map((values) => sum(values || [])));
  const tick = (/** @type {number} */ i) => (step > 3600 ? date(begin + i * step).slice(0, 10) : date(begin + i * step).slice(11, 16));
  const column = (/** @type {number[] | null} */ values, /** @type {number} */ i) => h(values ? "a" : "a.gap", {
    tabindex: -1, href: step <= 600 && store.session?.role === "admin" && `#/history/logs/${begin + (i + 0.5) * step}`,
    title: [date(begin + i * step).slice(0, 16), ...values?.map((value, k) => `${layers[k].label}: ${say(value)}`) || ["Not recorded"]].join("\n"),
  }, values?.map((value, k) => value > 0 &&
    h(`span.${layers[k].colour}`, { style: { height: `${100 * value / (shares ? sum(values) : top)}%` } })));
  return h(shares ? "figure.chart.shares" : "figure.chart", { "data-key": title },
    h("figcaption.heading", null, h("h3", null, title), h("span.dim", null, summary)),
    !shares && h("small.scale", null, top ? say(top) : ""),
    h("div.plot", { role: "img", "aria-label": `${title}: ${summary}` }, columns.map(column)),
    h("small.axis", null, h("span", null, tick(0)), h("span", null, tick(columns.length / 2)), h("span", null, "now")),
    layers.length > 1 && h("small.legend", null, layers.map(({ label, colour }) => h(`span.${colour}`, null, label))));
}
