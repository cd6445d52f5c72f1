// SPDX-License-Identifier: GPL-2.0-or-later
// What a draft would change, and its findings.
import { select } from "./config_form.js";
import { h } from "./dom.js";
import { shortName } from "./format.js";
import { badge, button, empty, loaded, notice, section, table } from "./widgets.js";

/** @typedef {import("./config_draft.js").Draft} Draft @typedef {import("./config_draft.js").Check} Check */

/** @type {Record<string, string>} */
const KINDS = { "+": "added", "-": "removed", "~": "changed" };

/** @param {Draft} draft */
export const changesOf = (draft) =>
  /** @type {Check | undefined} */ (draft.check.data)?.difference?.changes.filter(({ path }) => path !== "/cluster/@config_version");

/** @param {{kind: string, was?: string, is?: string}} change */
export const changeText = ({ kind, was, is }) =>
  h("p", null, KINDS[kind], " ", was && h("del", null, was), was && is && " → ", is && h("ins", null, is));

/** @param {Draft} draft @param {import("./types.js").Finding} finding */
function findingItem(draft, finding) {
  const element = draft.elementOf(finding);
  const show = () => {
    if (element) select(draft, element);
    location.hash = "#/configuration";
  };
  const tone = finding.severity === "error" && "bad" || finding.severity === "warning" && "warn" || "off";
  return h("li", null, h("div.line", null, badge({ tone, word: finding.severity }),
    element ? button(`Line ${finding.line}`, show, { kind: "quiet" }) : `Line ${finding.line}`), h("p", null, finding.message));
}

/** @param {Draft} draft */
export const findings = (draft) => section("Findings", draft.changed
  ? loaded(draft.check, (/** @type {Check} */ check) => (check.findings.findings.length
    ? h("ul.stack", null, check.findings.findings.map((finding) => findingItem(draft, finding)))
    : badge({ tone: "ok", word: "None" })))
  : h("p.dim", null, "Each edit is checked as you type. Nothing changes before you apply it."));

/** @param {import("./types.js").Change} change */
function effectOf({ effect, who }) {
  if (effect === "service") return badge({ tone: "warn", word: `affects ${shortName(who)}` });
  if (effect === "daemon") return badge({ tone: "warn", word: `needs a restart of ${who}` });
  if (effect === "cluster") return badge({ tone: "bad", word: "needs a restart of the cluster" });
  return badge({ tone: "ok", word: effect === "none" ? "no effect" : "at once" });
}

/** @param {Draft} draft */
const endsMaintenance = (draft) =>
  changesOf(draft)?.some(({ path, was }) => path === "/cluster/rm/@maintenance" && /^(1|yes|true|on)$/i.test(was || ""));

/** @param {import("./types.js").Difference} difference */
const quorumNotice = ({ quorum }) => quorum && notice(!quorum.quorate && "bad" || quorum.depends_on.length && "warn" || "ok", quorum.text);

/** @param {Draft} draft */
export function review(draft) {
  if (!draft.changed) return empty("The draft is the same as the version in force.");
  return [loaded(draft.check, (/** @type {Check} */ { difference }) => difference && [
    quorumNotice(difference),
    difference.services.length
      ? notice("warn", "These services are stopped, started or restarted, in whole or in part: ", difference.services.map(shortName).join(", "))
      : difference.quorum?.quorate !== false && !endsMaintenance(draft) && notice("ok", "No service restarts."),
    endsMaintenance(draft) && notice("warn", "Maintenance mode ends: rgmanager starts each service that does not run."),
    changesOf(draft)?.length ? table(["Where", "Change", "Effect"], (changesOf(draft) || []).map((change) => ({ key: change.path, cells: [
      h("code", null, change.path.replace("/cluster/", "")),
      changeText(change),
      effectOf(change)] }))) : empty("Only comments or layout differ."),
  ]), findings(draft)];
}
