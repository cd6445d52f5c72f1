// SPDX-License-Identifier: GPL-2.0-or-later
// The moves of services: as a bar drawn to scale, and as a list of steps.
import { h } from "./dom.js";
import { duration, shortName } from "./format.js";

/** @typedef {import("./types.js").Move} Move */

/**
 * An outage begins before the others notice it.
 * @param {Move} move @returns {Move["stages"]}
 */
const stagesOf = ({ stages, from, silent_ms: silent }) => (silent ? [
  { stage: "silent", node: from, why: "its last sign of life", after_ms: 0 },
  ...stages.map((stage) => ({ ...stage, after_ms: stage.after_ms + silent }))] : stages);

/**
 * The first check comes at its interval, long after the service runs: it is not part of the outage.
 * @param {Move} move
 */
const outageStages = (move) => stagesOf(move).filter((stage) => stage.stage !== "answered");

/** @param {Move} move */
export const moveTime = (move) => outageStages(move).pop()?.after_ms || 0;

/**
 * A move of a dry run has no time: it has not happened.
 * @param {Move} move
 */
export function moveTitle({ service, from, to, state, time, stages }) {
  const name = shortName(service).replace(/^replica:(.*)@\d+$/, "The copy of $1");
  const [start, move] = time ? ["started", "moved"] : ["starts", "moves"];
  if (state !== "started") return `${name}: ${state}`;
  if (!from) return `${name} ${start} on ${to}`;
  if (from === to && stages[0]?.stage === "lost") return `${name} came back with ${to}`;
  return from === to ? `${name} re${start} on ${to}` : `${name} ${move} from ${from} to ${to}`;
}

/**
 * Each segment is the time that it took to reach a stage.
 * @param {Move} move
 */
export const moveBar = (move) => h("div.stages", { "aria-hidden": "true" }, outageStages(move).map((stage, i, all) =>
  i > 0 && h("span", { "data-stage": stage.stage, style: { flexGrow: stage.after_ms - all[i - 1].after_ms || 0.001 } })));

/** @param {Move} move */
export const moveSteps = (move) => h("ol.steps", null, stagesOf(move).map((stage) => h("li", { "data-stage": stage.stage },
  h("b", null, stage.stage), " ", stage.after_ms !== undefined && h("span.dim", null, `+${duration(stage.after_ms)}`),
  h("small", null, stage.node && !stage.why.startsWith(`${stage.node} `) && `${stage.node}: `, stage.why))));
