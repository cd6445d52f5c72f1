// SPDX-License-Identifier: GPL-2.0-or-later
// "What if this node crashes?", as the server has judged it.
import { h } from "./dom.js";
import { capital, count, shortName } from "./format.js";
import { badge, mark, notice } from "./widgets.js";

/** @typedef {import("./types.js").State} State @typedef {import("./types.js").Fate} Fate */

const MOST_SERVICES = 12;
/** @type {Record<string, import("./model.js").Status>} */
const VERDICTS = { yes: { tone: "ok", word: "survives" }, no: { tone: "warn", word: "outage" },
  unknown: { tone: "off", word: "not known" } };

/** @param {State} state @param {string} name */
const survivalOf = (state, name) => state.survival?.find(({ node }) => node === name);

/** @param {State} state @param {string} name */
export function crashBadge(state, name) {
  const survival = survivalOf(state, name);
  return survival && badge(VERDICTS[survival.survives] || VERDICTS.unknown);
}

/** @param {State} state */
export function survivalCard({ survival = [] }) {
  const doubts = survival.filter(({ survives }) => survives !== "yes");
  const fatal = doubts.filter(({ survives }) => survives === "no").map(({ node }) => node);
  const which = fatal.length > 3 ? `one of ${fatal.length} nodes` : fatal.join(" or ");
  const verdict = fatal.length && `The loss of ${which} would cause an outage` ||
    doubts.length && "It is not known whether the cluster would survive each loss" || "The cluster would survive the loss of any one node";
  return survival.length > 0 && h("div.card.survival", { "data-key": "survival" },
    h("h2.line", null, mark(fatal.length && "warn" || doubts.length && "off" || "ok"), verdict),
    [...new Set(doubts.map(({ summary }) => summary))].map((text) =>
      h("p.dim", null, `Without ${doubts.filter(({ summary }) => summary === text).map(({ node }) => node).join(" or ")}: ${text}.`)));
}

/** @param {Fate} fate */
const fateLine = ({ service, to, why, expected, proven }) => h("li", null, mark(to && "ok" || expected && "off" || "bad"),
  h("b.name", null, `${shortName(service)} ${to ? `moves to ${to}` : "stays down"}`),
  h("small", null, [to && (proven ? "has run there" : "only checked there"), why].filter(Boolean).join("; ")));

/** @param {State} state @param {string} name */
export function crashOutcome(state, name) {
  const survival = survivalOf(state, name);
  if (!survival) return notice("warn", "This can be judged only in a cluster of several nodes that has quorum.");
  const fates = [...survival.services || []].sort((a, b) => Number(Boolean(a.to)) - Number(Boolean(b.to)));
  const summary = `${capital(survival.summary)}.`;
  return [survival.survives === "no" ? notice("bad", summary) : h("p", null, summary),
    fates.length > 0 && h("ul.verdicts", null, fates.slice(0, MOST_SERVICES).map(fateLine)),
    fates.length > MOST_SERVICES && h("p", null, `And ${count(fates.length - MOST_SERVICES, "more service")}: see clustat --survival.`)];
}
