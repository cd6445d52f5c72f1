// SPDX-License-Identifier: GPL-2.0-or-later
// Editing a router, at #/balancing/ROUTER/TAB: the panels change a draft, which takes effect only through Review.
import { call } from "./api.js";
import { changeText } from "./config_review.js";
import { codeField, consentCard } from "./consent.js";
import { h, valueOf } from "./dom.js";
import { count } from "./format.js";
import { difference } from "./lvs_blocks.js";
import { ElementDraft, FileDraft, lvsElements, originPath } from "./lvs_draft.js";
import { globalPanel, kindOf, redundancyPanel, virtualList, virtualPanel } from "./lvs_panels.js";
import { link, placeOf, routersOf, servicesOf } from "./model.js";
import { query, redraw, refresh, refusal, store } from "./store.js";
import { badge, button, empty, field, heading, loaded, notice, section, table, tabs } from "./widgets.js";

/** @typedef {import("./types.js").State} State @typedef {import("./lvs_draft.js").RouterDraft} RouterDraft */

const RECEIVE_WARNING = "Whoever enters the code in another console can replace this machine's lvs.cf once, and so run programs " +
  "on it as root.";
const FOS_EFFECT = "If this machine serves, pulse stops each service that is removed, and restarts each one whose address, port or " +
  "command changes. If a start fails, all services move to the partner.";

/** @type {Map<string, RouterDraft>} by user, router and place */
const drafts = new Map();
/** @type {{busy?: boolean, done?: string, warning?: string, error?: string}} the last Apply or copy */
let outcome = {};
const partner = { name: "", code: "" };

addEventListener("beforeunload", (event) => [...drafts.values()].some((draft) => draft.changed) && event.preventDefault());
addEventListener("hashchange", () => (outcome = { busy: outcome.busy }), { capture: true });

/** @type {WeakMap<object, Element[]>} */
const parsed = new WeakMap();

/**
 * The <lvs> elements of cluster.conf; none without a cluster.
 * @param {State} state
 */
export function configuredRouters(state) {
  // A slow corosync is no sign that there is no cluster. An edit of this node's file would then miss the router.
  if (!state.quorum && (state.daemons?.ccsd === "down" || state.pulse)) return { data: { config: null, elements: [] } };
  const { data: config, error } = query("config", state.quorum?.config_version);
  if (config && !parsed.has(config)) parsed.set(config, lvsElements(new DOMParser().parseFromString(config.xml, "application/xml").documentElement));
  return { error, data: config && { config, elements: parsed.get(config) } };
}

/** @param {() => Promise<{done: string, warning?: string}>} work */
async function attempt(work) {
  if (outcome.busy) return;
  outcome = { busy: true };
  redraw();
  outcome = await work().catch(
    ({ status, message }) => ({ error: status ? message : "No answer came. The change may have been made: look before you repeat it." }));
  refresh();
}

/** @param {string} router @param {string} place */
const keyOf = (router, place) => `${store.session?.user}/${router}/${place}`;

/** @param {RouterDraft} draft */
function discard(draft) {
  drafts.delete(keyOf(draft.router, draft.place));
  refresh();
}

/** @param {RouterDraft} draft */
const findings = (draft) => draft.changed && (draft.check.error || draft.check.data?.findings.trim()) &&
  notice(draft.check.data?.valid ? "warn" : "bad", h("p.lines", null, draft.check.error || draft.check.data.findings.trim()));

/** @param {RouterDraft} draft */
const changesOf = ({ before, top }) => (before && top ? difference(before, top) : null);

/** @param {RouterDraft} draft */
function review(draft) {
  if (!draft.changed) return !outcome.done && empty("The draft is the same as what is in force.");
  const changes = changesOf(draft);
  return [
    changes?.length ? table(["Where", "Change"], changes.map((change) =>
      ({ key: change.path, cells: [h("code", null, change.path), changeText(change)] })))
      : empty(changes ? "Only comments, order or layout differ." : "The forms cannot read this file, so there is no list of changes."),
    !draft.check.error && loaded(draft.check, ({ valid, effect }) => valid && section("Effect on the running router",
      effect ? h("pre", null, effect) : h("p.dim", null, draft.top && kindOf(draft.top) === "failover" ? FOS_EFFECT
        : "No running lvsd of this name was reached, so the change was not tried on one."))),
  ];
}

/** @param {FileDraft} draft */
function copy(draft) {
  const send = () => attempt(async () => {
    const { file, reloaded, warning } = await call("lvs/copy", { router: draft.router, node: partner.name, code: partner.code });
    partner.code = "";
    return { done: `${partner.name} has written ${file}${reloaded ? ", and its router has taken it over" : ""}.`, warning };
  });
  const oninput = (/** @type {Event} */ event) => {
    partner.name = valueOf(event);
    redraw();
  };
  return [
    section("Send the file to another router", h("div.card.form", null,
      codeField(partner, "Make it on this tab of the other machine's console."),
      h("div.fields", null, field("Its name or address", h("input", { name: "partner", value: partner.name, oninput }))),
      h("div.buttons", null, button("Send", send, { kind: "primary", role: "admin",
        off: draft.changed && "Apply or discard the draft first." || !partner.code && "Enter the code first." })))),
    section("Receive the file from another router", consentCard("lvs", RECEIVE_WARNING))];
}

/** @param {RouterDraft} draft @param {string} base @param {string} tab @param {string} index */
function panel(draft, base, tab, index) {
  const { top } = draft;
  if (tab === "review") return review(draft);
  if (draft instanceof FileDraft && tab === "copy") return copy(draft);
  if (draft instanceof FileDraft && tab === "text") {
    return h("div.editor.whole", null, h("textarea", { "aria-label": "lvs.cf", spellcheck: "false", value: draft.text,
      oninput: (/** @type {Event} */ event) => draft.setText(valueOf(event)) }));
  }
  if (!top && draft.timer && !draft.check.data) return loaded(draft.check, () => null);
  if (!top) return notice("bad", "The braces of the file do not match, or it has too many errors. Correct it on the Text tab.");
  if (tab === "global") return globalPanel(top);
  if (tab === "redundancy") return redundancyPanel(top);
  const block = index && top.blocks(kindOf(top))[Number(index)];
  return block ? virtualPanel(top, block) : virtualList(top, `${base}/virtual`);
}

/** @param {RouterDraft} draft @param {string} base @param {string} tab @param {boolean} overtaken */
function draftBar(draft, base, tab, overtaken) {
  const changes = changesOf(draft);
  const off = outcome.busy && "The change is being applied." || overtaken && `${draft.place} has changed meanwhile.` ||
    !draft.check.data && "The draft is not checked yet." || !draft.check.data.valid && "The draft has errors.";
  const apply = () => attempt(async () => {
    const done = await draft.apply();
    discard(draft);
    return done;
  });
  return h("div.card.draftbar", null,
    h("b.grow", { role: "status" }, changes ? `Draft: ${count(changes.length, "change")}` : "Draft", off && h("small", null, off)),
    draft.check.error && button("Check again", () => draft.askCheck()),
    button("Discard", () => discard(draft)),
    tab === "review" ? button("Apply", apply, { kind: "primary", role: "admin", off })
      : button("Review", () => (location.hash = `${base}/review`), { kind: "primary" }),
    findings(draft));
}

/** @param {import("./lvs_draft.js").Origin} origin */
const originNotice = ({ node, file, warning }) => notice("warn", h("b", null, "Apply moves this router into cluster.conf. "),
  `It is read from ${file} on ${node}, and each node has its own copy of that file. Afterwards all nodes have one router, and `,
  "the files stay but are no longer read. Their comments are not taken over.", warning && h("p.lines", null, warning.trim()));

/** @param {string} router @param {string[]} route @param {[string, string | number, string?]} source @param {() => RouterDraft} begin */
function editor(router, [tab, index], [place, version, digest], begin) {
  const key = keyOf(router, place);
  const old = drafts.get(key);
  const draft = old && (old.changed || old.base === version && old.origin?.digest === digest) ? old : begin();
  drafts.set(key, draft);
  const base = link("balancing", router);
  const known = draft.top || draft.before;
  const file = draft instanceof FileDraft;
  const overtaken = draft.base !== version && !outcome.busy;
  return [
    heading(`Router ${router}`, h("code.dim", null, draft.place), outcome.busy && badge({ tone: "busy", word: "Working" })),
    tabs("Router", base, tab || "virtual", { virtual: known && kindOf(known) === "failover" ? "Failover services" : "Virtual servers",
      global: "Global settings", redundancy: "Redundancy", ...file && { text: "Text" }, review: "Review", ...file && { copy: "Copy" } }),
    outcome.error && notice("bad", h("p.lines", null, outcome.error)),
    outcome.done && !draft.changed && notice(outcome.warning ? "warn" : "ok", outcome.done,
      outcome.warning && h("p.lines", null, outcome.warning.trim()),
      file && tab !== "copy" && !outcome.warning &&
        [" Each machine that may be the router needs the same file: ", h("a", { href: `${base}/copy` }, "copy it"), "."]),
    draft.origin && !outcome.done && originNotice(draft.origin),
    overtaken && notice("warn", h("b", null, `${draft.place} was changed while you edited it. `),
      "Your draft would undo that. Discard it, and edit again."),
    h("div.stack", { "data-key": `${tab}/${index}` }, panel(draft, base, tab, index)),
    draft.changed && draftBar(draft, base, tab, overtaken),
  ];
}

/**
 * The node whose file counts: the one that runs the router, else this one.
 * @param {State} state @param {string} router @param {Element} element
 */
function nodeOf(state, router, element) {
  const users = [element, ...element.ownerDocument.querySelectorAll("lvs[ref]")]
    .filter((one) => one === element || one.getAttribute("ref") === router)
    .map((one) => `service:${one.closest("rm > service")?.getAttribute("name")}`);
  return routersOf(state).find(({ name }) => name === router)?.node ||
    servicesOf(state).filter(({ name }) => users.includes(name.replace(/@\d+$/, ""))).map(placeOf).find(Boolean) || state.node;
}

/** @param {State} state @param {string} router @param {string[]} route */
export function editRouter(state, router, route) {
  const problem = (/** @type {import("./types.js").Child} */ text) => [heading(`Router ${router}`), text];
  if (store.session?.role !== "admin") return problem(notice("warn", refusal("admin")));
  // A read that fails must not hide the user's changes. Apply compares with the source again.
  const unread = (/** @type {import("./types.js").Child} */ text) => {
    const draft = [...drafts].find(([key, { changed, place }]) => changed && key === keyOf(router, place))?.[1];
    if (!draft) return problem(text);
    const [title, ...rest] = editor(router, route, [draft.place, draft.base], () => draft);
    return [title, text, ...rest];
  };
  const configured = configuredRouters(state);
  if (!configured.data) return (configured.error ? unread : problem)(loaded(configured, () => ""));
  const { config, elements } = configured.data;
  const element = elements.find((/** @type {Element} */ e) => e.getAttribute("name") === router);
  if (element?.hasAttribute("config")) {
    return problem(notice("warn", "This router is one attribute of cluster.conf. Edit it in ", h("a", { href: "#/configuration" }, "Configuration"),
      ", or turn it into elements with lvs_convert(8)."));
  }
  if (element?.querySelector(":scope > router, :scope > virtual")) {
    return editor(router, route, ["cluster.conf", config.version], () => new ElementDraft(router, config));
  }
  if (element) {
    const node = nodeOf(state, router, element);
    const { data, error } = query(originPath(router, node));
    if (error) {
      return unread(notice("warn", h("b", null, `The router's file on ${node} cannot be taken into cluster.conf. `), h("p.lines", null, error),
        "Remove the cause, or edit the file by hand on every node.", h("div.buttons", null, button("Try again", refresh))));
    }
    return data ? editor(router, route, ["cluster.conf", config.version, data.digest], () => new ElementDraft(router, config, { ...data, node }))
      : problem(loaded({}, () => ""));
  }
  const file = query(`lvs?router=${encodeURIComponent(router)}`);
  if (!file.data) return (file.error ? unread : problem)(loaded(file, () => ""));
  return editor(router, route, [file.data.file, file.data.digest], () => new FileDraft(router, file.data));
}
