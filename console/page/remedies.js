// SPDX-License-Identifier: GPL-2.0-or-later
// The buttons of a problem. The server words the remedy; its first command becomes a button, which opens the preview.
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

/** @param {string} action @returns {(service: string) => Remedy} */
const onService = (action) => (service) => ({ verb: capital(action), subject: shortName(service), request: { action, service } });

/**
 * An acknowledgement is offered only where the server advises it for the node itself: that node may be known to run.
 * @type {[string, (name: string, state: State, problem: Judged) => Remedy | false][]}
 */
const COMMANDS = [
  ["clusvcadm -e NAME -m NODE --accept-loss", promoteAction],
  ["clusvcadm -e NAME", onService("enable")],
  ["clusvcadm -d NAME", onService("disable")],
  ["clusvcadm -U NAME", onService("unfreeze")],
  ["clusvcadm -c NAME", onService("convalesce")],
  ["clusvcadm --undrain NAME", (node) => ({ verb: "Undrain", subject: node, request: { action: "undrain", node } })],
  ["clusvcadm -u", () => ({ verb: "Unlock", subject: "the services", request: { action: "unlock" } })],
  ["ccs_tool maintenance off",
    () => ({ verb: "End maintenance", subject: "of all services", request: { action: "maintenance-off" }, role: "admin" })],
  ["fence_check", () => ({ verb: "Check fencing", subject: "of all nodes", request: { action: "fence-check" } })],
  ["fence_node NAME", fenceAction],
  ["fence_ack_manual NAME", (node, _, { kind }) => kind === "node-unfenced" && confirmOffAction(node)],
  ["systemctl start hawser.target", (_, { node }, { about }) => about.node === node && NEEDED.includes(about.daemon) && joinAction(node)],
];

/**
 * A name may hold blanks, so the longest known one counts.
 * @param {State} state @param {Judged} problem @returns {Remedy | undefined}
 */
export function remedyOf(state, problem) {
  const { remedy } = problem;
  const names = [...state.cluster?.services || [], ...state.members || []].flatMap(({ name }) => [name, shortName(name)])
    .filter((name) => remedy.includes(name)).sort((a, b) => b.length - a.length);
  const [first] = COMMANDS.flatMap(([pattern, make]) => (pattern.includes("NAME") ? names : [""]).flatMap((name) => {
    const command = pattern.replace("NAME", () => name);
    const at = remedy.indexOf(command);
    return at >= 0 && /^($|[,;]| (?!-))/.test(remedy.slice(at + command.length)) ? [{ at, action: make(name, state, problem) }] : [];
  })).sort((a, b) => a.at - b.at);
  if (!first?.action) return undefined;
  return { warning: /, then |; /.test(remedy) ? `This is one step of the remedy: ${remedy}.` : undefined, ...first.action };
}

/**
 * Where the work is done that no command does.
 * @param {Judged} problem @returns {[string, string] | undefined}
 */
function formOf({ kind, about, remedy, since }) {
  if (remedy.startsWith("give it a fence method")) return ["Add a fence method", link("new/fencing", about.node)];
  if (["cannot-fence", "fence-method", "fence-alarm", "node-unfenced"].includes(kind)) return ["Edit fencing", link("edit", `node:${about.node}`)];
  if (kind === "pair-files") return ["Copy the file", "#/balancing/lvs/copy"];
  if (["router-refused", "virtual-empty"].includes(kind)) return ["Edit the router", link("balancing", about.router)];
  if (remedy.includes("ccs_tool rollback")) return ["Show the versions", "#/configuration/versions"];
  if (remedy.startsWith("ccs_tool update")) return ["Edit the configuration", "#/configuration"];
  if (remedy.startsWith("cman_tool check")) return ["Check this node", "#/settings"];
  const isLogged = /^service-(down|failed|unstable)$/.test(kind) || /\blog\b|remove the cause/.test(remedy);
  return isLogged ? ["Show the logs", `#/history/logs/${since || ""}`] : undefined;
}

/** @param {State} state @param {Judged} problem */
export function remedyButtons(state, problem) {
  const [action, form] = [remedyOf(state, problem), formOf(problem)];
  return [
    // The dialog is not part of the first view.
    action && button(`${action.verb}…`, async () => (await import("./action.js")).openAction(action),
      { kind: action.confirm ? "danger" : "primary", role: action.role || "operator" }),
    form && formButton(form[0], form[1]),
    problem.remedy.includes("fence_tool history") && button("Show the timeline", () => (location.hash = "#/history")),
  ].filter(Boolean);
}
