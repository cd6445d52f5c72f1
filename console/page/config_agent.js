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
 * The attributes that an element has had. A field with an old or unknown name stays while the user empties it.
 * @type {WeakMap<Element, Set<string>>}
 */
const everWritten = new WeakMap();

/** @param {Element} element */
export function namesEverWritten(element) {
  const written = new Set([...everWritten.get(element) || [], ...element.getAttributeNames()]);
  everWritten.set(element, written);
  return written;
}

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
  const written = namesEverWritten(element);
  const elsewhere = (/** @type {string} */ name) => partners.some((partner) => partner.hasAttribute(name));
  const used = (/** @type {string} */ name) => written.has(name) || elsewhere(name);
  return parameters.filter(({ name, deprecated, obsoletes }) => used(name) || !deprecated && !used(obsoletes)).map((parameter) => {
    const { name, required } = parameter;
    return { ...parameter, required: required && !elsewhere(name) && !(element.tagName === "fencedevice" && OF_A_NODE.includes(name)) };
  });
}

/**
 * Agents get the attributes of the <fencedevice> last, so its value wins over that of a <device>, under either name of a
 * parameter. Only agent_timeout is fenced's own, and there the <device> wins.
 * @param {Element} device @param {Attribute} attribute @param {Parameter[]} parameters @returns {Attribute}
 */
function withFenceDevice(device, attribute, parameters) {
  const { name, secret } = attribute;
  const [definition] = partnersOf(device);
  const names = [name, ...parameters.map((p) => [p.name, p.obsoletes]).filter((pair) => pair.includes(name)).flat()];
  const shared = names.find((spelling) => definition?.hasAttribute(spelling));
  if (!shared || name === "name") return attribute;
  const value = definition.getAttribute(shared) || "";
  const shown = secret || value.startsWith("***") ? "***" : value;
  const fallback = `${shown} (from the fence device)`;
  if (name === "agent_timeout") return { ...attribute, fallback };
  const own = device.hasAttribute(name);
  return { ...attribute, fallback, required: false, locked: !own,
    caution: `${own ? "This value is ignored" : "A value here would be ignored"}: the fence device has ${shared}=${shown}. ` +
      "Remove it there to set it for each node." };
}

/**
 * The words for on and off that match the default. Shell agents know "yes" and "YES", but not "Yes".
 * @param {string} fallback
 */
function flagWords(fallback) {
  const words = FLAG_WORDS.find((pair) => pair.includes(fallback.toLowerCase())) || FLAG_WORDS[0];
  return fallback === fallback.toUpperCase() ? words.map((word) => word.toUpperCase()) : words;
}

/** @param {Element} element @param {Parameter} parameter @param {Attribute | undefined} listed @returns {Attribute} */
function joined(element, parameter, listed) {
  const flags = parameter.boolean ? flagWords(parameter.default) : [];
  const help = listed?.help || parameter.help;
  // Most fence agents take a flag as on whenever it is given. Only against a default of on is there a use for "0".
  const onlyOn = parameter.boolean && isFencing(element) && !FLAG_WORDS.some(([on]) => on === parameter.default.toLowerCase());
  return {
    name: parameter.name,
    required: !element.hasAttribute("ref") && !element.closest("resource-defaults") && (parameter.required || Boolean(listed?.required)),
    // rgmanager insists on a required parameter even if it is deprecated.
    old: listed?.old || parameter.deprecated && !parameter.required && !isFencing(element),
    secret: parameter.secret,
    flag: parameter.boolean || listed?.flag,
    help: onlyOn ? `${help} (Leave it empty for off: the agent may take 0 as on.)` : help,
    meansEmpty: onlyOn ? FLAG_WORDS.map(([, off]) => off) : [],
    range: listed?.range || "",
    fallback: listed?.fallback || parameter.default,
    values: [listed?.values || [], parameter.choices.filter(Boolean)].find((values) => values.length) || flags.slice(0, onlyOn ? 1 : 2),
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
  const inForce = (/** @type {Attribute[]} */ all) =>
    (element.tagName === "device" ? all.map((attribute) => withFenceDevice(element, attribute, data?.parameters || [])) : all);
  if (!data) return { attributes: inForce(listed), agent: "", waiting: Boolean(agent) && !error, problem: error };
  /** @type {Parameter[]} */
  const parameters = isFencing(element) ? fenceParameters(element, data.parameters) : data.parameters;
  // The schema lists the parameters of all fence agents. Those that it explains are fenced's own.
  const own = listed.filter(({ name, required, help }) => !isFencing(element) || required || help || element.hasAttribute(name));
  const names = new Set([...own.filter(({ required }) => required || !isFencing(element)), ...parameters, ...own].map(({ name }) => name));
  const attributes = [...names].flatMap((name) => {
    const [parameter, attribute] = [parameters.find((p) => p.name === name), listed.find((a) => a.name === name)];
    return parameter ? joined(element, parameter, attribute) : attribute || [];
  });
  return { attributes: inForce(attributes), agent, waiting: false };
}
