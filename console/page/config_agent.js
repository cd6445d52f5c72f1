// SPDX-License-Identifier: GPL-2.0-or-later
// Joins what the schema says of an element's attributes with what its agent says of its parameters.
import { query, store } from "./store.js";

/**
 * @typedef {import("./config_schema.js").Schema} Schema
 * @typedef {import("./config_schema.js").Attribute} Attribute
 * @typedef {{name: string, help: string, default: string, obsoletes: string, choices: string[], required: boolean,
 *   boolean: boolean, deprecated: boolean, secret: boolean}} Parameter
 */

const FLAG_WORDS = [["1", "0"], ["true", "false"], ["yes", "no"], ["on", "off"]];
// These name one node's outlet, so they belong to its <device>.
const OF_A_NODE = ["plug", "port"];

/**
 * The attributes that an element has had. A field with an old name stays while the user empties it.
 * @type {WeakMap<Element, Set<string>>}
 */
const everWritten = new WeakMap();

/**
 * The other half of a fence agent's arguments: the <fencedevice> of a <device>, or the <device>s of a <fencedevice>.
 * @param {Element} element
 */
function partnersOf(element) {
  const other = element.tagName === "device" ? "fencedevice" : "device";
  return [...element.ownerDocument.querySelectorAll(other)].filter((e) => e.getAttribute("name") === element.getAttribute("name"));
}

/** @param {Element} element */
const isFencing = (element) => ["fencedevice", "device"].includes(element.tagName);

/**
 * The arguments of /api/config/agent for the element, or "" if it names no agent.
 * @param {Schema} schema @param {Element} element
 */
function agentOf(schema, element) {
  if (isFencing(element)) {
    const agent = (element.tagName === "device" ? partnersOf(element)[0] : element)?.getAttribute("agent");
    return agent ? `fence=${encodeURIComponent(agent)}` : "";
  }
  if (!schema.isResource(element)) return "";
  if (element.tagName !== "ocf") return `resource=${encodeURIComponent(element.tagName)}`;
  const type = element.getAttribute("type");
  return type ? `resource=${encodeURIComponent(`ocf:${element.getAttribute("provider") || "heartbeat"}:${type}`)}` : "";
}

/**
 * Of a fence parameter with an old and a new name, only the name in use is offered.
 * @param {Element} element @param {Parameter[]} parameters
 */
function fenceParameters(element, parameters) {
  const partners = partnersOf(element);
  const written = new Set([...everWritten.get(element) || [], ...element.getAttributeNames()]);
  everWritten.set(element, written);
  const elsewhere = (/** @type {string} */ name) => partners.some((partner) => partner.hasAttribute(name));
  const used = (/** @type {string} */ name) => written.has(name) || elsewhere(name);
  return parameters.filter(({ name, deprecated, obsoletes }) => used(name) || !deprecated && !used(obsoletes)).map((parameter) => {
    const { name, required, secret } = parameter;
    const shared = element.tagName === "device" && partners[0]?.getAttribute(name);
    return { ...parameter, default: shared ? `${secret ? "set" : shared} (from the fence device)` : parameter.default,
      required: required && !elsewhere(name) && !(element.tagName === "fencedevice" && OF_A_NODE.includes(name)) };
  });
}

/** @param {Element} element @param {Parameter} parameter @param {Attribute | undefined} listed @returns {Attribute} */
function joined(element, parameter, listed) {
  const flags = parameter.boolean ? FLAG_WORDS.find((words) => words.includes(parameter.default)) || FLAG_WORDS[0] : [];
  return {
    name: parameter.name,
    required: !element.hasAttribute("ref") && !element.closest("resource-defaults") && (parameter.required || Boolean(listed?.required)),
    old: listed?.old || parameter.deprecated && !isFencing(element),
    secret: parameter.secret,
    help: listed?.help || parameter.help,
    range: listed?.range || "",
    fallback: listed?.fallback || parameter.default,
    values: [listed?.values || [], parameter.choices.filter(Boolean)].find((values) => values.length) || flags,
  };
}

/**
 * The element's attributes. Until its agent has answered, or if it cannot, they are those of the schema; `problem` says why.
 * @param {Schema} schema @param {Element} element
 * @returns {{attributes: Attribute[], agent: string, waiting: boolean, problem?: string}}
 */
export function attributesOf(schema, element) {
  const listed = schema.ruleOf(element).attributes;
  const agent = store.session?.role === "admin" ? agentOf(schema, element) : "";
  const { data, error } = agent ? query(`config/agent?${agent}`) : { data: undefined, error: undefined };
  if (!data) return { attributes: listed, agent: "", waiting: Boolean(agent) && !error, problem: error };
  /** @type {Parameter[]} */
  const parameters = isFencing(element) ? fenceParameters(element, data.parameters) : data.parameters;
  // The schema lists the parameters of all fence agents. Those that it explains are fenced's own.
  const own = listed.filter(({ name, required, help }) => !isFencing(element) || required || help || element.hasAttribute(name));
  const names = new Set([...own.filter(({ required }) => required || !isFencing(element)), ...parameters, ...own].map(({ name }) => name));
  const attributes = [...names].flatMap((name) => {
    const [parameter, attribute] = [parameters.find((p) => p.name === name), listed.find((a) => a.name === name)];
    return parameter ? joined(element, parameter, attribute) : attribute || [];
  });
  return { attributes, agent, waiting: false };
}
