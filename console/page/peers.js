// SPDX-License-Identifier: GPL-2.0-or-later
// Asks every node the same question, through the consoles of the others.
import { h } from "./dom.js";
import { query } from "./store.js";
import { notice } from "./widgets.js";

/** @typedef {import("./types.js").State} State @typedef {{answers: {node: string, data: any}[], waiting: boolean, gaps: string[]}} Survey */

/**
 * The serving node comes first. `absent` says why a node cannot be asked.
 * @param {State} state
 */
export const consolesOf = (state) => [{ node: state.node, on: "", absent: "" },
  ...(state.members || []).filter(({ name }) => name !== state.node).map(({ name, member }) => ({ node: name, on: name,
    absent: !member && "It is offline." ||
      state.peers?.find((peer) => peer.name === name)?.console === "absent" && "hawser-console does not run there." || "" }))];

/** @param {string} error of a node that was asked through another */
export const peerError = (error) => error.replace(" Nothing was done.", "");

/** @param {State} state @param {string} route @param {Record<string, string>} parameters @param {unknown} [stamp] @returns {Survey} */
export function askAll(state, route, parameters, stamp) {
  const all = consolesOf(state).map(({ node, on, absent }) => {
    const words = Object.entries({ ...parameters, on }).map(([key, value]) => `${key}=${encodeURIComponent(value)}`);
    const { data, error } = absent ? { data: undefined, error: absent } : query(`${route}?${words.join("&")}`, stamp);
    return { node, data, error };
  });
  const reasons = all.map(({ data, error }) => peerError(error || data?.warning || ""));
  const nodesWith = (/** @type {string} */ reason) => all.filter((_, i) => reasons[i] === reason).map(({ node }) => node).join(", ");
  return {
    answers: all.filter(({ data }) => data),
    waiting: all.some(({ data, error }) => !data && !error),
    gaps: [...new Set(reasons)].filter(Boolean).map((reason) => `${nodesWith(reason)}: ${reason}`),
  };
}

/** @param {string} title @param {string[]} gaps */
export const gapNotice = (title, gaps) =>
  gaps.length > 0 && notice("warn", h("b", null, title), [...new Set(gaps)].map((gap) => h("p", null, gap)));
