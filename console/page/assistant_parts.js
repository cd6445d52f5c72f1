// SPDX-License-Identifier: GPL-2.0-or-later
// The questions and elements that the assistants share.
import { bitsOf, networkOf, prefixOf } from "./assistant_offers.js";

/**
 * @typedef {import("./assistant_offers.js").Offer} Offer
 * @typedef {import("./assistant_tasks.js").Context} Context
 * @typedef {import("./assistant_tasks.js").Question} Question
 * @typedef {import("./assistant_tasks.js").Text} Text
 * @typedef {import("./config_draft.js").Draft} Draft
 * @typedef {import("./config_draft.js").Tree} Tree
 */

/** @param {Offer[]} offers */
export const everywhere = (offers) => offers.filter(({ lacking }) => !lacking.length);
/** @param {Offer[]} offers @param {string} id */
export const offerOf = (offers, id) => offers.find((offer) => offer.id === id);
/** @param {Element} root @param {string} selector @param {string} attribute */
export const used = (root, selector, attribute) => [...root.querySelectorAll(selector)].map((element) => element.getAttribute(attribute) || "");
/** @param {string} address */
export const bare = (address) => address.replace(/[/ ].*/, "");
/** @param {Offer} offer @param {string} [text] @returns {[string, string]} */
export const choiceOf = ({ id, lacking }, text = id) => [id, lacking.length ? `${text} (not on ${lacking.join(", ")})` : text];

/** @param {string} stem @param {string[]} taken */
export function unique(stem, taken) {
  let name = stem;
  for (let n = 2; taken.includes(name); n++) name = `${stem}-${n}`;
  return name;
}

/** @param {string} stem @returns {Question} */
export const nameQuestion = (stem) => ({ name: "name", label: "Name", help: "The service's name in this console and in clustat.",
  fallback: ({ root }) => unique(stem, used(root, "rm [name]:not(failoverdomain)", "name")),
  fault: (value, { root }) => !/^\w[\w.-]{0,62}$/.test(value) && "Use letters, digits, \".\", \"_\" and \"-\"." ||
    used(root, "rm > service", "name").includes(value) && "A service has this name already." });

/** @param {string} value @param {Context} c */
export function addressFault(value, { offers, root }) {
  const same = (/** @type {string} */ other) => bitsOf(bare(other)) === bitsOf(value);
  const holder = offers.networks.flatMap(({ copies }) => copies).find(({ address }) => same(address));
  return !bitsOf(value) && "This is no IP address." ||
    [...used(root, "rm ip, rm virtual", "address"), ...used(root, "rm router", "nat_router")].some(same) && "A service has this address already." ||
    holder && `${holder.node} has this address. Choose a free one.` ||
    !networkOf(everywhere(offers.networks), value) && `It lies in no network that all nodes share. ${networksText(offers.networks)}`;
}

/** @param {Offer[]} networks */
const networksText = (networks) => `They share ${everywhere(networks).map(({ id, device }) => `${id} (${device})`).join(", ") || "none"}.`;

/** @type {Question} */
export const ADDRESS = { name: "address", label: "Address for clients", fault: addressFault,
  help: ({ offers }) => `A free address that moves between the nodes. ${networksText(offers.networks)}` };

/** @param {Draft} draft @param {string} tag @param {Element} [parent] */
export function sectionOf(draft, tag, parent = /** @type {Element} */ (draft.root)) {
  return parent.querySelector(`:scope > ${tag}`) || draft.append(parent, tag);
}

/** @param {Context} c @param {Draft} draft @param {string} tag @param {Record<string, Text>} attributes @param {Tree[]} resources */
export function addService({ v, root }, draft, tag, attributes, ...resources) {
  const rm = sectionOf(draft, "rm");
  const domain = v.preferred && unique(v.name, used(root, "failoverdomain", "name"));
  if (domain) {
    draft.build(sectionOf(draft, "failoverdomains", rm), ["failoverdomain", { name: domain, ordered: "1", nofailback: "1" },
      ...used(root, "clusternode", "name").map((name) =>
        /** @type {Tree} */ (["failoverdomainnode", { name, priority: name === v.preferred ? "1" : "2" }]))]);
  }
  draft.build(rm, [tag, { name: v.name, domain, recovery: "relocate", on_stop_failure: "fence", ...attributes }, ...resources]);
  return `${tag}:${v.name}`;
}

/** @param {Context} c @returns {Tree[]} */
export const addressOf = ({ v, offers }) => (v.address
  ? [["ip", { address: v.address.includes("/") ? v.address : `${v.address}/${prefixOf(networkOf(offers.networks, v.address))}` }]] : []);
