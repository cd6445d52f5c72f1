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
  if (effect === "unknown") return badge({ tone: "warn", word: "not known" });
  return badge({ tone: "ok", word: effect === "none" ? "no effect" : "at once" });
}

/** @type {Record<string, import("./types.js").Tone>} */
const TONES = { danger: "bad", warning: "warn", ok: "ok", note: "off" };

/**
 * The sentences of the rehearsal, the gravest first.
 * @param {import("./types.js").Difference} difference
 */
const outcomeNotices = ({ outcome = [], services, rehearsed }) => [
  ...Object.entries(TONES).map(([level, tone]) => {
    const lines = outcome.filter((line) => line.level === level);
    return lines.length > 0 && notice(tone, lines.map(({ text }) => h("p", null, text)));
  }),
  rehearsed !== false && !services.length && !outcome.some(({ level }) => level === "danger") && notice("ok", "No service restarts."),
];

/**
 * An assistant's user has not seen the file, so notes and line numbers are left out.
 * @param {Check} check
 */
const plainFindings = (check) => check.findings.findings.filter(({ severity }) => severity !== "note")
  .map(({ severity, message }) => notice(severity === "error" ? "bad" : "warn", message));

/** @param {Draft} draft @param {{starts_later: string[]}} [assistant] with the services that only its own steps start */
export function review(draft, assistant) {
  if (!draft.changed) return empty("The draft is the same as the version in force.");
  const plain = assistant && draft.check.data && plainFindings(draft.check.data);
  return [plain, loaded(draft.check, (/** @type {Check} */ { difference }) => difference && [
    ...outcomeNotices({ ...difference,
      outcome: difference.outcome?.filter(({ service = "" }) => !assistant?.starts_later.includes(service)) }),
    changesOf(draft)?.length ? table(["Where", "Change", "Effect"], (changesOf(draft) || []).map((change) => ({ key: change.path, cells: [
      change.where || change.path,
      changeText(change),
      effectOf(change)] }))) : empty("Only comments or layout differ."),
  ]), !assistant && findings(draft)];
}
