// SPDX-License-Identifier: GPL-2.0-or-later
// Configuration: forms and XML edit one draft. It takes effect only through Review, and so does a rollback.
import { call } from "./api.js";
import { Draft } from "./config_draft.js";
import { form, tree } from "./config_form.js";
import { changesOf, findings, review } from "./config_review.js";
import { Schema } from "./config_schema.js";
import { h, valueOf } from "./dom.js";
import { count, date } from "./format.js";
import { query, redraw, refresh, refusal, store } from "./store.js";
import { badge, button, heading, loaded, notice, table, tabs } from "./widgets.js";

/** @typedef {import("./types.js").State} State @typedef {{version: number, xml: string}} Config */
/** @typedef {(draft: Draft, schema: Schema) => import("./types.js").Child} Forms */

const TABS = { "": "Forms", xml: "XML", versions: "Versions", review: "Review" };

/** @type {Draft | null} */
let current = null;
/** @type {Schema | null} */
let schema = null;
// A draft outlasts the end of a session, for the same user.
let author = "";
let applying = false;
/**
 * The result of the last Apply or rollback.
 * @type {{version?: number, warning?: string, error?: string}}
 */
let outcome = {};

addEventListener("beforeunload", (event) => current?.changed && event.preventDefault());

function discard() {
  current = null;
  outcome = {};
  refresh();
}

/** @param {Draft} draft */
async function apply(draft) {
  if (applying) return;
  applying = true;
  redraw();
  try {
    const { version, warning } = await call("config/apply", { xml: draft.text, base_version: draft.base });
    discard();
    outcome = { version, warning };
  } catch (error) {
    const { status, message } = /** @type {import("./api.js").ApiError} */ (error);
    outcome = { error: status ? message : "No answer came. Look at Versions to see whether the change was applied." };
  }
  applying = false;
  refresh();
}

/** @param {Draft} draft @param {number} version */
async function rollBack(draft, version) {
  try {
    const maintenance = draft.root?.querySelector(":scope > rm")?.getAttribute("maintenance");
    draft.setText((await call(`config?version=${version}`)).xml);
    draft.setMaintenance(maintenance ?? null);
    outcome = {};
    location.hash = "#/configuration/review";
  } catch (error) {
    outcome = { error: /** @type {Error} */ (error).message };
  }
  redraw();
}

/** @param {Draft} draft @param {Config} config */
function conflict(draft, config) {
  const keep = () => {
    Object.assign(draft, { base: config.version, original: config.xml });
    outcome = {};
    draft.askCheck();
    location.hash = "#/configuration/review";
  };
  return notice("warn", h("b", null, `Version ${config.version} was applied while you edited version ${draft.base}. `),
    "Your draft does not have its changes, and would undo them. Discard the draft, or compare it with the new version. ",
    button(`Compare with version ${config.version}`, keep, { role: "admin" }));
}

/** @param {Draft} draft @param {Config} config */
const versions = (draft, config) => loaded(query("config/history", config.version), ({ history }) =>
  table(["Version", "Applied", "By", "On", "Actions"], history.map((/** @type {any} */ { version, when_us: time, who, node }) => ({
    key: String(version),
    cells: [version, date(time / 1e6), who, node, version === config.version ? badge({ tone: "ok", word: "in force" })
      : button(`Roll back to ${version}`, () => rollBack(draft, version),
        { role: "admin", off: draft.changed && "Apply or discard the draft first." })] }))));

/** @param {Draft} draft @param {string} tab @param {Forms} [forms] in place of the tree */
function editor(draft, tab, forms) {
  const { root, selected } = draft;
  if (tab === "xml") {
    return h("div.editor", null, h("textarea", { "aria-label": "cluster.conf", spellcheck: "false", value: draft.text,
      readonly: Boolean(refusal("admin")), oninput: (/** @type {Event} */ event) => draft.setText(valueOf(event)) }), findings(draft));
  }
  if (!root || !selected) return [notice("bad", "The draft is not well-formed XML. Correct it on the XML tab."), findings(draft)];
  return loaded(query("config/schema"), (answer) => {
    schema = schema || new Schema(answer);
    return forms ? forms(draft, schema) : h("div.editor", null, tree(draft, root), form(draft, schema, selected), findings(draft));
  });
}

/** @param {Draft} draft @param {Config} config @param {string} tab */
function draftBar(draft, config, tab) {
  const changes = changesOf(draft);
  const off = applying && "The change is being applied." || draft.base !== config.version && "Another version is in force." ||
    !draft.check.data && "The draft is not checked yet." || !draft.check.data?.findings.valid && "The draft has errors.";
  return h("div.card.draftbar", null,
    h("b.grow", { role: "status" }, changes ? `Draft: ${count(changes.length, "change")}` : "Draft", off && h("small", null, off)),
    draft.check.error && button("Check again", () => draft.askCheck()),
    button("Discard", discard),
    tab === "review" ? button("Apply", () => apply(draft), { kind: "primary", role: "admin", off })
      : button("Review", () => (location.hash = "#/configuration/review"), { kind: "primary" }));
}

/** @param {State} state @param {number} version */
const applied = (state, version) => notice(outcome.warning ? "warn" : "ok", h("div.tools", null,
  h("b", null, `Version ${version} is applied.`),
  state.members?.map(({ name, member, config_version: has }) => {
    if (!member) return badge({ tone: "off", word: `${name} is offline` });
    return badge((has || 0) >= version ? { tone: "ok", word: `${name} has it` } : { tone: "busy", word: `${name} has not confirmed` });
  })));

/** @param {State} state @param {Config} config @param {string} tab @param {Forms} [forms] */
function screen(state, config, tab, forms) {
  if (!current || author !== store.session?.user || !current.changed && current.base !== config.version) {
    current = new Draft(config);
    author = store.session?.user || "";
  }
  const draft = current;
  const justApplied = !forms && !draft.changed && outcome.version;
  return [
    outcome.error && notice("bad", outcome.error),
    justApplied && applied(state, justApplied),
    outcome.warning && notice("warn", h("b", null, "It is not in force everywhere."), h("p.lines", null, outcome.warning)),
    draft.base !== config.version && !applying && conflict(draft, config),
    tab === "versions" && versions(draft, config) || (tab === "review" ? !justApplied && review(draft) : editor(draft, tab, forms)),
    draft.changed && draftBar(draft, config, tab),
  ];
}

/** @param {State} state */
const inForce = (state) => query("config", `${state.quorum?.config_version} ${state.daemons.ccsd}`);

/**
 * A read that fails must not hide the user's changes. The server compares the draft's version again at Apply.
 * @param {State} state @param {string} tab @param {Forms} [forms]
 */
function draftScreen(state, tab, forms) {
  const config = inForce(state);
  const draft = config.error && author === store.session?.user && current?.changed ? current : null;
  return [
    draft && notice("warn", config.error),
    loaded(draft ? { data: { version: draft.base, xml: draft.original } } : config, (data) => screen(state, data, tab, forms)),
  ];
}

/**
 * Other forms on the same draft, with its notices and its bar.
 * @param {State} state @param {Forms} forms
 */
export const editing = (state, forms) => draftScreen(state, "", forms);

/** @param {State} state @param {string} tab */
export function view(state, tab) {
  const config = inForce(state);
  return [
    heading("Configuration", config.data && h("span.dim", null, `Version ${config.data.version} is in force. `,
      refusal("admin") && "You can only read it.")),
    tabs("Configuration", "#/configuration", tab, TABS),
    draftScreen(state, tab),
  ];
}
