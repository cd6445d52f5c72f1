// SPDX-License-Identifier: GPL-2.0-or-later
// The buttons of a problem. The first command among its actions opens a preview, and the other actions lead to a screen.
import { capital, shortName } from "./format.js";
import { NEEDED, copiesOf, copyText, link } from "./model.js";
import { button, formButton } from "./widgets.js";

/**
 * @typedef {import("./types.js").State} State
 * @typedef {import("./types.js").Judged} Judged
 * @typedef {import("./action.js").Action & {role?: string}} Remedy
 */

/** @param {string} node @returns {Remedy} */
export const fenceAction = (node) => ({ verb: "Fence", subject: node, request: { action: "fence", node }, confirm: node, role: "admin",
  warning: `${node} is cut off at once. Its services are not stopped first.` });

/** @param {string} node @returns {Remedy} */
export const confirmOffAction = (node) => ({ ...fenceAction(node), verb: "Confirm off", request: { action: "confirm-off", node },
  warning: `Confirm only if you know that ${node} is off. If it still runs, its services run twice and can destroy data.` });

/** @param {string} node @returns {Remedy} */
export const joinAction = (node) => ({ verb: "Join", subject: `the cluster with ${node}`, request: { action: "join" }, role: "admin",
  warning: `Once ${node} has quorum, it fences each node that has not joined.` });

/** @param {string} service @param {State} state @returns {Remedy} */
const promoteAction = (service, state) => ({ verb: "Name the primary", subject: `of ${shortName(service)}`, role: "admin",
  request: { action: "promote", service }, needsNode: true, confirm: true,
  warning: "The data on the chosen node counts from now on. Writes that only another node has are lost.",
  nodes: copiesOf(state, service).map((copy) => ({ name: copy.instance?.node || "", fits: copy.state_name === "started", why: copyText(copy) })) });

/** @param {string} action @returns {(words: string[]) => Remedy} */
const onService = (action) => ([service, node]) =>
  ({ verb: capital(action), subject: shortName(service), request: { action, service, ...node && { node } } });

/**
 * An acknowledgement is offered only where the server advises it for the node itself: that node may be known to run.
 * @type {Record<string, (words: string[], state: State, problem: Judged) => Remedy | false>}
 */
const COMMANDS = {
  ...Object.fromEntries(["enable", "disable", "unfreeze", "convalesce", "relocate"].map((verb) => [verb, onService(verb)])),
  promote: ([service], state) => promoteAction(service, state),
  undrain: ([node]) => ({ verb: "Undrain", subject: node, request: { action: "undrain", node } }),
  unlock: () => ({ verb: "Unlock", subject: "the services", request: { action: "unlock" } }),
  "maintenance-off": () =>
    ({ verb: "End maintenance", subject: "of all services", request: { action: "maintenance-off" }, role: "admin" }),
  "fence-check": () => ({ verb: "Check fencing", subject: "of all nodes", request: { action: "fence-check" } }),
  fence: ([node]) => fenceAction(node),
  "confirm-off": ([node], _, { kind }) => kind === "node-unfenced" && confirmOffAction(node),
  join: ([node], state, { about }) => node === state.node && NEEDED.includes(about.daemon) && joinAction(node),
};

/** @type {Record<string, (words: string[], problem: Judged) => ReturnType<typeof formButton>>} */
const SCREENS = {
  "add-fencing": ([node]) => formButton("Add a fence method", link("new/fencing", node)),
  "edit-fencing": ([node]) => formButton("Edit fencing", link("edit", `node:${node}`)),
  "copy-router-file": () => formButton("Copy the file", "#/balancing/lvs/copy"),
  "edit-router": ([router]) => formButton("Edit the router", link("balancing", router)),
  "roll-back": () => formButton("Show the versions", "#/configuration/versions"),
  "edit-config": () => formButton("Edit the configuration", "#/configuration"),
  "check-node": () => formButton("Check this node", "#/settings"),
  "read-log": (_, { since }) => formButton("Show the logs", `#/history/logs/${since || ""}`),
  "read-fence-history": () => button("Show the timeline", () => (location.hash = "#/history")),
};

/** @param {State} state @param {Judged} problem @returns {Remedy | undefined} */
export function remedyOf(state, problem) {
  const first = problem.actions?.find(({ verb }) => COMMANDS[verb]);
  const action = first && COMMANDS[first.verb](first.arguments, state, problem);
  return action ? { warning: `The whole remedy: ${problem.remedy}.`, ...action } : undefined;
}

/** @param {State} state @param {Judged} problem */
export function remedyButtons(state, problem) {
  const action = remedyOf(state, problem);
  const screen = problem.actions?.find(({ verb }) => SCREENS[verb]);
  return [
    // The dialog is not part of the first view.
    action && button(`${action.verb}…`, async () => (await import("./action.js")).openAction(action),
      { kind: action.confirm ? "danger" : "primary", role: action.role || "operator" }),
    screen && SCREENS[screen.verb](screen.arguments, problem),
  ].filter(Boolean);
}
