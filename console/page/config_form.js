// SPDX-License-Identifier: GPL-2.0-or-later
// The tree of cluster.conf, and the form of the selected element, built from the schema and its agent's metadata.
import { attributesOf, namesEverWritten } from "./config_agent.js";
import { h, valueOf } from "./dom.js";
import { redraw, refusal, store } from "./store.js";
import { button, field, loaded, notice } from "./widgets.js";

/**
 * @typedef {import("./config_draft.js").Draft} Draft
 * @typedef {import("./config_schema.js").Schema} Schema
 * @typedef {import("./config_schema.js").Attribute} Attribute
 */

/** @type {Record<string, string>} */
const TITLES = {
  cluster: "Cluster", clusternodes: "Nodes", clusternode: "Node", altname: "Second link", fence: "Fencing", unfence: "Unfencing",
  method: "Method", device: "Device", fencedevices: "Fence devices", fencedevice: "Fence device", rm: "Services and resources",
  failoverdomains: "Failover domains", failoverdomain: "Domain", failoverdomainnode: "Member", resources: "Shared resources",
  service: "Service", vm: "Virtual machine", cman: "Quorum", totem: "Membership timing", fence_daemon: "Fencing policy",
  quorumd: "Quorum disk", qdevice: "Quorum device", logging: "Logging", lvs: "LVS router", virtual: "Virtual server",
  server: "Real server", ip: "IP address", fs: "File system", script: "Script", ocf: "OCF resource", action: "Action",
};
/**
 * The elements whose names an attribute refers to.
 * @type {Record<string, string>}
 */
const REFERENCES = {
  "device/name": "fencedevice", "failoverdomainnode/name": "clusternode", "service/domain": "failoverdomain",
  "vm/domain": "failoverdomain", "export/server": "clusternode",
};
/**
 * What most elements of a kind need besides a name, although the schema calls it optional.
 * @type {Record<string, string[]>}
 */
const BASICS = {
  fencedevice: ["ipaddr", "login", "passwd", "passwd_script"], device: ["port", "action"], ocf: ["provider", "type"],
  service: ["domain", "recovery", "autostart"],
  vm: ["domain", "recovery", "xmlfile"], ip: ["address"], fs: ["device", "mountpoint", "fstype"],
  clusterfs: ["device", "mountpoint", "fstype"], netfs: ["host", "export", "mountpoint"], lvm: ["vg_name", "lv_name"],
  totem: ["token", "consensus"], virtual: ["port", "protocol", "scheduler", "check"],
};
// Today's names of the basic parameters. They count only where the agent has named its own, or each would stand there twice.
/** @type {Record<string, string[]>} */
const AGENT_BASICS = { fencedevice: ["ip", "username", "password", "password_script"], device: ["plug"] };
// A form with more attributes than this shows only those that are set, required or basic, and folds the others.
const MOST_FIELDS = 9;
// What the server sends an administrator in place of a secret. Other roles get "***".
const MASKED = /^\*\*\*\d+\.\d+$/;

/**
 * The attributes of each element that stand unfolded. A field keeps its place while the user types in it.
 * They are chosen anew when an agent's parameters arrive.
 * @type {WeakMap<Element, {agent: string, names: Set<string>}>}
 */
const unfolded = new WeakMap();
/**
 * The password fields of each element. One stays so while the user replaces its placeholder.
 * @type {WeakMap<Element, string[]>}
 */
const hidden = new WeakMap();

/** @param {string} tag */
const titleOf = (tag) => (Object.keys(TITLES).includes(tag) ? TITLES[tag] : tag);

/** @param {Element} element */
const nameOf = (element) => ["name", "ref", "address"].map((name) => element.getAttribute(name)).find(Boolean) || "";

/** @param {Draft} draft @param {Element} element */
export function select(draft, element) {
  draft.selected = element;
  redraw();
}

/**
 * Shows the top two levels, and below them the way to the selected element.
 * @param {Draft} draft
 * @param {Element} element
 * @returns {HTMLElement}
 */
function branch(draft, element) {
  const open = element === draft.root || element.contains(draft.selected) || element.tagName === "rm";
  return h("li", null,
    h("button", { type: "button", "aria-current": element === draft.selected && "true",
      "aria-expanded": element.children.length > 0 && String(open), onclick: () => select(draft, element) },
    h(nameOf(element) ? "span.dim" : "span", null, titleOf(element.tagName)), " ", nameOf(element)),
    open && element.children.length > 0 && h("ul", null, [...element.children].map((child) => branch(draft, child))));
}

/** @param {Draft} draft @param {Element} root */
export const tree = (draft, root) => h("nav.tree", { "aria-label": "Elements" }, h("ul", null, branch(draft, root)));

/** @param {Schema} schema @param {Element} element @param {Attribute} attribute */
function suggestions(schema, element, { name, values }) {
  const target = name === "ref" ? `resources > ${CSS.escape(element.tagName)}` : REFERENCES[`${element.tagName}/${name}`];
  if (target) return [...element.ownerDocument.querySelectorAll(target)].map(nameOf);
  if (name !== "agent") return values;
  return [...schema.defines.get("known-fence-agents")?.querySelectorAll("value") || []].map((value) => value.textContent);
}

/** @param {Draft} draft @param {Schema} schema @param {Element} element @param {Attribute} attribute */
function attributeField(draft, schema, element, attribute) {
  const { name, required, help, range, fallback } = attribute;
  const value = element.getAttribute(name) || "";
  const masked = MASKED.test(value) || value === "***" && store.session?.role !== "admin";
  const secret = masked || attribute.secret;
  const fault = draft.check.data?.findings.findings.find((/** @type {import("./types.js").Finding} */ finding) =>
    finding.severity === "error" && finding.attribute === name && draft.elementOf(finding) === element);
  const offers = suggestions(schema, element, attribute);
  const oninput = (/** @type {Event} */ event) => {
    const typed = valueOf(event);
    if (typed && !attribute.meansEmpty?.includes(typed.replace(/[\s"]/g, "").toLowerCase())) element.setAttribute(name, typed);
    else element.removeAttribute(name);
    draft.commit();
  };
  return field(required ? `${name} (required)` : name, [
    h("input", { name, oninput, value: masked ? "" : value, placeholder: masked ? "set" : fallback, spellcheck: "false",
      type: secret ? "password" : "text", autocomplete: secret ? "new-password" : "off",
      list: offers.length > 0 && `values-${name}`, "aria-invalid": fault && "true",
      readonly: name === "config_version" || attribute.locked || Boolean(refusal("admin")) }),
    offers.length > 0 && h("datalist", { id: `values-${name}` }, offers.map((offer) => h("option", null, offer))),
  ], fault?.message || (name === "config_version" ? "Apply raises it." : help || range), name);
}

/** @param {Draft} draft @param {Schema} schema @param {Element} element */
export function form(draft, schema, element) {
  const rule = schema.ruleOf(element);
  const { attributes: offered, agent, waiting, problem } = attributesOf(schema, element);
  const attributes = offered.filter(({ name, old }) => !old || element.hasAttribute(name));
  for (const name of [...namesEverWritten(element)].filter((given) => !attributes.some((known) => known.name === given))) {
    // Neither the schema nor the agent knows it, so only its placeholder shows that it is a secret.
    const secret = hidden.get(element)?.includes(name) || MASKED.test(element.getAttribute(name) || "");
    attributes.push({ name, required: false, old: false, secret, help: "", range: "", fallback: "", values: [] });
  }
  hidden.set(element, attributes.filter(({ secret }) => secret).map(({ name }) => name));
  const usual = attributes.filter(({ name }) => !name.startsWith("__"));
  const basics = ["name"].concat(BASICS[element.tagName], agent ? AGENT_BASICS[element.tagName] : []);
  const before = unfolded.get(element);
  const first = before?.agent === agent ? before.names : new Set(attributes.filter((a) => a.required || element.hasAttribute(a.name) ||
    usual.length <= MOST_FIELDS && usual.includes(a) || basics.includes(a.name))
    .map(({ name }) => name));
  unfolded.set(element, { agent, names: first });
  const fields = (/** @type {boolean} */ shown) => h("div.fields", null,
    attributes.filter(({ name }) => first.has(name) === shown).map((attribute) => attributeField(draft, schema, element, attribute)));
  const addable = rule.children.filter(({ name, many, old }) => !old && (many || ![...element.children].some((e) => e.tagName === name)));
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    draft.add(element, String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("kind")));
  };
  return h("div.card", { "data-key": element.tagName },
    h("div.heading", null, h("h2.name", null, `${titleOf(element.tagName)} ${nameOf(element)}`), h("code.dim", null, `<${element.tagName}>`)),
    first.size > 0 && fields(true),
    waiting && loaded({}, () => null),
    problem && notice("warn", h("b", null, "The agent's own parameters are not shown. "), problem),
    attributes.some(({ name }) => !first.has(name)) && h("details", null, h("summary", null, "More settings"), fields(false)),
    h("div.buttons", null,
      addable.length > 0 && !refusal("admin") && h("form.line", { onsubmit, "data-key": addable.map(({ name }) => name).join() },
        h("select", { name: "kind", "aria-label": "Element to add", "data-free": true },
          addable.map(({ name }) => new Option(titleOf(name), name))),
        h("button", { type: "submit" }, "Add")),
      h("span.grow"),
      element.previousElementSibling && button("Move up", () => draft.moveUp(element), { role: "admin" }),
      element.parentElement && button("Remove", () => draft.remove(element), { kind: "danger", role: "admin" })));
}
