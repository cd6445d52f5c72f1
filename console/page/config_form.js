// SPDX-License-Identifier: GPL-2.0-or-later
// The tree of cluster.conf, and the form of the selected element, built from the schema and its agent's metadata.
import { attributesOf, namesEverWritten } from "./config_agent.js";
import { labelOf } from "./config_labels.js";
import { secretControl } from "./config_secret.js";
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
  apache: "Apache", nginx: "nginx", postgresql: "PostgreSQL", mysql: "MySQL", mariadb: "MariaDB", samba: "Samba", systemd: "systemd unit",
  lvm: "LVM volume", clusterfs: "Cluster file system", netfs: "Network file system", "bind-mount": "Bind mount", drbd: "DRBD device",
  nfsserver: "NFS server", nfsexport: "NFS export", nfsclient: "NFS clients", gnbd_export: "GNBD export", mdraid: "RAID array",
  iscsi: "iSCSI session", named: "BIND", openldap: "OpenLDAP", tomcat: "Tomcat", environment: "Environment of agents",
  variable: "Variable",
};
// What most services are made of. "Add" lists these first.
const COMMON = ["service", "ip", "fs", "lvm", "systemd", "script"];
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
  clusternode: ["votes"], ...Object.fromEntries(["apache", "nginx", "postgresql", "mysql", "mariadb", "samba"].map((tag) => [tag, ["config_file"]])),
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
 * @type {WeakMap<Element, {basis: string, names: Set<string>}>}
 */
const unfolded = new WeakMap();
/**
 * The password fields of each element. One stays so while the user replaces its placeholder.
 * @type {WeakMap<Element, string[]>}
 */
const hidden = new WeakMap();

/** @param {string} tag */
export const titleOf = (tag) => (Object.keys(TITLES).includes(tag) ? TITLES[tag] : tag);

/** @param {Element} element */
export const nameOf = (element) => ["name", "ref", "address"].map((name) => element.getAttribute(name)).find(Boolean) || "";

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
export function suggestions(schema, element, { name, values }) {
  const target = name === "ref" ? `resources > ${CSS.escape(element.tagName)}` : REFERENCES[`${element.tagName}/${name}`];
  if (target) return [...element.ownerDocument.querySelectorAll(target)].map(nameOf);
  if (name !== "agent") return values;
  return [...schema.defines.get("known-fence-agents")?.querySelectorAll("value") || []].map((value) => value.textContent);
}

/** @param {Element} element @param {Attribute} attribute */
export function isSecret(element, { name, secret }) {
  const value = element.getAttribute(name) || "";
  return secret || MASKED.test(value) || value === "***" && store.session?.role !== "admin";
}

/** @param {Draft} draft @param {Element} element @param {string} name @returns {import("./types.js").Finding | undefined} */
export const faultOf = (draft, element, name) => draft.check.data?.findings.findings.find((/** @type {import("./types.js").Finding} */ finding) =>
  finding.severity === "error" && finding.attribute === name && draft.elementOf(finding) === element);

/** @param {Draft} draft @param {Element} element @param {Attribute} attribute @param {string} value */
export function setValue(draft, element, { name, meansEmpty }, value) {
  if (value && !meansEmpty?.includes(value.replace(/[\s"]/g, "").toLowerCase())) element.setAttribute(name, value);
  else element.removeAttribute(name);
  draft.commit();
}

/** @param {Draft} draft @param {Schema} schema @param {Element} element @param {Attribute} attribute */
function attributeField(draft, schema, element, attribute) {
  const { name, required, range, fallback } = attribute;
  const fault = faultOf(draft, element, name);
  const offers = suggestions(schema, element, attribute);
  // Many an agent explains "address" as "Address".
  const help = attribute.caution || attribute.help.split(" ").length < 3 && labelOf(element.tagName, name).help || attribute.help;
  return field(required ? `${name} (required)` : name, isSecret(element, attribute) ? secretControl(draft, element, attribute, name) : [
    h("input", { name, value: element.getAttribute(name) || "", placeholder: fallback, spellcheck: "false", type: "text", autocomplete: "off",
      oninput: (/** @type {Event} */ event) => setValue(draft, element, attribute, valueOf(event)),
      list: offers.length > 0 && `values-${name}`, "aria-invalid": fault && "true",
      readonly: name === "config_version" || attribute.locked || Boolean(refusal("admin")) }),
    offers.length > 0 && h("datalist", { id: `values-${name}` }, offers.map((offer) => h("option", null, offer))),
  ], fault?.message || (name === "config_version" ? "Apply raises it." : help || range), name);
}

/**
 * The fields of an element, with the rare ones folded away unless it has at most `unfoldUpTo`.
 * @param {Schema} schema @param {Element} element
 * @param {{draw: (attribute: Attribute) => HTMLElement, unfoldUpTo: number, offered?: (attribute: Attribute) => boolean,
 *   folded?: (attribute: Attribute) => boolean}} how
 */
export function fieldsOf(schema, element, { draw, unfoldUpTo, offered = () => true, folded = () => false }) {
  const { attributes: all, agent, waiting, problem } = attributesOf(schema, element);
  const known = all.filter(({ name, old }) => !old || element.hasAttribute(name));
  for (const name of [...namesEverWritten(element)].filter((given) => !known.some((one) => one.name === given))) {
    // Neither the schema nor the agent knows it, so only its placeholder shows that it is a secret.
    const secret = hidden.get(element)?.includes(name) || MASKED.test(element.getAttribute(name) || "");
    known.push({ name, required: false, old: false, secret, help: "", range: "", fallback: "", values: [] });
  }
  hidden.set(element, known.filter(({ secret }) => secret).map(({ name }) => name));
  const attributes = known.filter(offered);
  const usual = attributes.filter(({ name }) => !name.startsWith("__"));
  const basics = ["name"].concat(BASICS[element.tagName], agent ? AGENT_BASICS[element.tagName] : []);
  const [before, basis] = [unfolded.get(element), `${agent} ${unfoldUpTo}`];
  const first = before?.basis === basis ? before.names : new Set(attributes.filter((a) => a.required || element.hasAttribute(a.name) ||
    usual.length <= unfoldUpTo && usual.includes(a) || basics.includes(a.name))
    .filter((attribute) => !folded(attribute)).map(({ name }) => name));
  unfolded.set(element, { basis, names: first });
  const fields = (/** @type {boolean} */ shown) => h("div.fields", null, attributes.filter(({ name }) => first.has(name) === shown).map(draw));
  return [
    first.size > 0 && fields(true),
    waiting && loaded({}, () => null),
    problem && notice("warn", h("b", null, "The agent's own parameters are not shown. "), problem),
    attributes.some(({ name }) => !first.has(name)) && h("details", null, h("summary", null, "More settings"), fields(false))];
}

/** @param {Draft} draft @param {Schema} schema @param {Element} element */
export function addForm(draft, schema, element) {
  const rank = (/** @type {string} */ tag) => (COMMON.includes(tag) && (tag === "service") === (element.tagName === "rm") ? COMMON.indexOf(tag) : 99);
  const addable = schema.ruleOf(element).children
    .filter(({ name, many, old }) => !old && (many || ![...element.children].some((e) => e.tagName === name))).map(({ name }) => name)
    .sort((a, b) => rank(a) - rank(b) || titleOf(a).localeCompare(titleOf(b), "en"));
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    draft.add(element, String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("kind")));
  };
  return addable.length > 0 && !refusal("admin") && h("form.line", { onsubmit, "data-key": addable.join() },
    h("select", { name: "kind", "aria-label": "Element to add", "data-free": true }, addable.map((name) => new Option(titleOf(name), name))),
    h("button", { type: "submit" }, "Add"));
}

/** @param {Draft} draft @param {Schema} schema @param {Element} element */
export const form = (draft, schema, element) => h("div.card", { "data-key": element.tagName },
  h("div.heading", null, h("h2.name", null, `${titleOf(element.tagName)} ${nameOf(element)}`), h("code.dim", null, `<${element.tagName}>`)),
  fieldsOf(schema, element, { draw: (attribute) => attributeField(draft, schema, element, attribute), unfoldUpTo: MOST_FIELDS }),
  h("div.buttons", null, addForm(draft, schema, element), h("span.grow"),
    element.previousElementSibling && button("Move up", () => draft.moveUp(element), { role: "admin" }),
    element.parentElement && button("Remove", () => draft.remove(element), { kind: "danger", role: "admin" })));
