// SPDX-License-Identifier: GPL-2.0-or-later
// Edit one service, guest or node, at #/edit/service:NAME, vm:NAME or node:NAME. The draft is the one of Configuration.
import { editing } from "./config.js";
import { addForm, faultOf, fieldsOf, isSecret, nameOf, setValue, suggestions, titleOf } from "./config_form.js";
import { labelOf } from "./config_labels.js";
import { findings } from "./config_review.js";
import { secretControl } from "./config_secret.js";
import { h, valueOf } from "./dom.js";
import { link } from "./model.js";
import { refusal } from "./store.js";
import { button, empty, field, heading, notice, section } from "./widgets.js";

/**
 * @typedef {import("./config_draft.js").Draft} Draft
 * @typedef {import("./config_schema.js").Schema} Schema
 * @typedef {import("./config_schema.js").Attribute} Attribute
 */

// Another value here makes it another service, node or device. The tree of Configuration can do that.
const IDENTITY = /^((service|vm|clusternode|fencedevice|device)\/name|clusternode\/nodeid|\w+\/(ref|service_name))$/;

/** @param {string} value */
const isOn = (value) => /^(1|yes|on|true)$/i.test(value);

/** @param {Draft} draft @param {Element} element @param {Attribute} attribute @param {string} fallback */
function switchControl(draft, element, attribute, fallback) {
  const on = isOn(element.getAttribute(attribute.name) || fallback);
  const word = attribute.values.find((value) => isOn(value) !== on) || (on ? "0" : "1");
  // A site's <resource-defaults> may say otherwise than the agent, so the value is written even if it is the default.
  return h("input", { name: attribute.name, type: "checkbox", role: "switch", checked: on,
    onchange: () => setValue(draft, element, attribute, word) });
}

/** @param {Draft} draft @param {Element} element @param {Attribute} attribute @param {Record<string, string>} words @param {string} fallback */
function choiceControl(draft, element, attribute, words, fallback) {
  const value = element.getAttribute(attribute.name) || "";
  const say = (/** @type {string} */ one) => (Object.keys(words).includes(one) ? words[one] : one);
  return h("select", { name: attribute.name, value, onchange: (/** @type {Event} */ event) => setValue(draft, element, attribute, valueOf(event)) },
    [...new Set(["", ...Object.keys(words), value])].map((one) => new Option(one ? say(one) : `Default${fallback && `: ${say(fallback)}`}`, one)));
}

/** @param {Element} element @param {string} name */
const siteDefault = (element, name) => [...element.ownerDocument.querySelectorAll("rm > resource-defaults > *")]
  .find((defaults) => defaults.tagName === element.tagName)?.getAttribute(name);

/** @param {Draft} draft @param {Schema} schema @param {Element} element @param {Attribute} attribute */
function plainField(draft, schema, element, attribute) {
  const { name, required, meansEmpty } = attribute;
  const about = labelOf(element.tagName, name);
  const fallback = siteDefault(element, name) || attribute.fallback || about.fallback || (meansEmpty?.length ? "0" : "");
  const fault = faultOf(draft, element, name);
  const help = fault?.message || attribute.caution || about.help || attribute.help || attribute.range;
  const flag = about.flag || attribute.flag;
  const offers = suggestions(schema, element, attribute).map((offer) => offer || "");
  const words = about.choices || flag && { 1: "On", 0: "Off" } ||
    (name === "domain" || attribute.values.length > 1 && !attribute.range) && Object.fromEntries(offers.map((offer) => [offer, offer]));
  const label = required && !element.hasAttribute(name) ? `${about.label} (required)` : about.label;
  if (isSecret(element, attribute)) return field(label, secretControl(draft, element, attribute, label), help, name);
  if (flag && fallback) {
    return h("label.field.toggle", { "data-key": name }, h("span.line", null, switchControl(draft, element, attribute, fallback), label),
      help && h("small", null, help));
  }
  return field(label, words ? choiceControl(draft, element, attribute, words, fallback) : h("div.line", null,
    h("input.grow", { name, value: element.getAttribute(name) || "", placeholder: fallback, spellcheck: "false", autocomplete: "off",
      "aria-invalid": fault && "true", oninput: (/** @type {Event} */ event) => setValue(draft, element, attribute, valueOf(event)) }),
    about.unit && h("span.dim", null, about.unit)), help, name);
}

/** @param {Draft} draft @param {Schema} schema @param {Element} element */
const fields = (draft, schema, element) => fieldsOf(schema, element, { unfoldUpTo: 0,
  draw: (attribute) => plainField(draft, schema, element, attribute),
  folded: ({ name }) => name === "name" && element.hasAttribute(name) && schema.isResource(element),
  offered: ({ name, locked }) => !locked && !IDENTITY.test(`${element.tagName}/${name}`) });

/** @param {Element} element @param {string} selector where definitions stand @param {string | null} name */
const definitionOf = (element, selector, name) =>
  [...element.ownerDocument.querySelectorAll(selector)].find((other) => nameOf(other) === name);

/**
 * A resource, and below it those that run on top of it.
 * @param {Draft} draft @param {Schema} schema @param {Element} element @param {number} index
 * @returns {HTMLElement}
 */
function resourceCard(draft, schema, element, index) {
  const { tagName: tag } = element;
  const shared = element.hasAttribute("ref") && definitionOf(element, `resources > ${CSS.escape(tag)}`, element.getAttribute("ref"));
  const inner = [...element.children].filter((child) => tag !== "lvs" || !["router", "virtual", "track"].includes(child.tagName));
  return h("div.stack.part", { "data-key": `${tag}${index}` },
    h("div.card.form", null,
      h("div.heading", null, h("h3", null, titleOf(tag), " ", h("span.dim", null, nameOf(element))),
        button(inner.length ? "Remove with its parts" : "Remove", () => draft.remove(element))),
      shared && h("p.dim", null, "This is a shared resource. A change applies to every service that uses it."),
      tag === "lvs" ? h("p", null, h("a", { href: link("balancing", nameOf(element)) }, "Edit its virtual and real servers"))
        : fields(draft, schema, shared || element)),
    inner.length > 0 && h("div.stack.inner", null, inner.map((child, i) => resourceCard(draft, schema, child, i))));
}

/** @param {Draft} draft @param {Schema} schema @param {Element} service */
function serviceForm(draft, schema, service) {
  const remove = () => {
    draft.remove(service);
    location.hash = "#/configuration/review";
  };
  return [
    h("div.card.form", { "data-key": "policy" }, h("h2", null, "Placement and recovery"), fields(draft, schema, service)),
    section("Resources", [...service.children].map((child, i) => resourceCard(draft, schema, child, i)),
      h("div.buttons", null, addForm(draft, schema, service), h("span.grow"), button("Delete the service", remove, { kind: "danger" })))];
}

/** @param {Draft} draft @param {Schema} schema @param {Element} device @param {number} index */
function deviceForm(draft, schema, device, index) {
  const definition = definitionOf(device, "fencedevice", nameOf(device));
  const others = new Set([...device.ownerDocument.querySelectorAll("clusternode device")]
    .filter((use) => nameOf(use) === nameOf(device) && use.closest("clusternode") !== device.closest("clusternode"))
    .map((use) => use.closest("clusternode")?.getAttribute("name")));
  return h("div.stack.part", { "data-key": `device${index}` },
    h("h3", null, "Device ", h("span.dim", null, nameOf(device))),
    others.size > 0 && h("p.dim", null, `It also fences ${[...others].join(", ")}. A change applies there too.`),
    definition ? fields(draft, schema, definition) : notice("bad", "No fence device has this name."),
    h("div.stack.part", { "data-key": "own" }, h("h3", null, "For this node only"), fields(draft, schema, device)));
}

/** @param {Draft} draft @param {Schema} schema @param {Element} node */
function nodeForm(draft, schema, node) {
  const methods = [...node.querySelectorAll(":scope > fence > method")];
  const links = [...node.querySelectorAll(":scope > altname")];
  return [
    section("Fencing", methods.map((method, i) => h("div.card.form", { "data-key": `method${i + 1}` },
      h("div.heading", null, h("h3", null, `Method ${i + 1} `, h("span.dim", null, nameOf(method))),
        h("div.buttons", null, i > 0 && button("Try earlier", () => draft.moveUp(method)), button("Remove the method", () => draft.remove(method)))),
      [...method.children].map((device, k) => deviceForm(draft, schema, device, k)))),
    !methods.length && empty("It has no fence method. If it fails, its services wait for an administrator."),
    h("div.buttons", null, button("Add a fence method", () => (location.hash = `#/new/fencing/${encodeURIComponent(nameOf(node))}`),
      { kind: methods.length ? undefined : "primary", off: draft.changed && "Apply or discard the draft first." }))),
    h("div.card.form", { "data-key": "membership" }, h("h2", null, "Membership"), fields(draft, schema, node),
      links.map((altname, i) => h("div.stack.part", { "data-key": `link${i}` }, h("h3", null, titleOf("altname")), fields(draft, schema, altname))))];
}

/** @param {import("./types.js").State} state @param {string} subject */
export function view(state, subject) {
  const [, kind, name] = subject.match(/^(node|vm|service):(.*)$/) || ["", "service", subject];
  const isNode = kind === "node";
  const title = heading(`Edit ${name}`, h("a", { href: isNode ? link("nodes", name) : "#/services" }, isNode ? "Back to the node" : "All services"));
  if (refusal("admin")) return [title, notice("warn", refusal("admin"))];
  return [title, editing(state, (draft, schema) => {
    const element = [...draft.root?.querySelectorAll(isNode ? "clusternodes > clusternode" : `:scope > rm > ${kind}`) || []]
      .find((one) => nameOf(one) === name);
    if (!element) return empty(`The draft has no ${kind} ${name}.`);
    return h("div.editor.plain", { "data-key": subject }, h("div.stack", null, (isNode ? nodeForm : serviceForm)(draft, schema, element)),
      findings(draft));
  })];
}
