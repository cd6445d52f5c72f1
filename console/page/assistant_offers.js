// SPDX-License-Identifier: GPL-2.0-or-later
// What the nodes have, joined over all of them, and the arithmetic of their networks.
import { askAll } from "./peers.js";

/**
 * @typedef {Record<string, any> & {id: string, copies: Record<string, any>[], lacking: string[]}} Offer
 *   an item of /api/inventory; each node's copy has its name in `node`, and `lacking` are the nodes that answered without one
 * @typedef {{offers: Offer[], waiting: boolean, gaps: string[]}} Inventory
 */

/** @param {import("./types.js").State} state @param {string} kind @returns {Inventory} */
export function inventoryOf(state, kind) {
  const { answers: answered, waiting, gaps } = askAll(state, "inventory", { kind });
  /** @type {Map<string, Record<string, any>[]>} */
  const byId = new Map();
  for (const { node, data } of answered) {
    for (const item of data.items) byId.set(item.id, [...byId.get(item.id) || [], { ...item, node }]);
  }
  return {
    offers: [...byId].map(([id, copies]) =>
      ({ ...copies[0], id, copies, lacking: answered.map(({ node }) => node).filter((node) => !copies.some((copy) => copy.node === node)) })),
    waiting, gaps,
  };
}

/**
 * An IPv4 or IPv6 address as a string of bits, without its prefix length; "" if it is none.
 * @param {string} text
 */
export function bitsOf(text) {
  const [, address] = text.match(/^([\da-f.:]+)(\/\d{1,3})?$/i) || [];
  const join = (/** @type {string[]} */ parts, /** @type {number} */ base, /** @type {number} */ width) =>
    parts.map((part) => parseInt(part, base).toString(2).padStart(width, "0")).join("");
  if (/^(\d{1,3}\.){3}\d{1,3}$/.test(address)) return join(address.split("."), 10, 8).length === 32 ? join(address.split("."), 10, 8) : "";
  const [head, tail, more] = (address || "").split("::").map((half) => (half ? half.split(":") : []));
  const groups = tail ? [...head, ...Array(Math.max(1, 8 - head.length - tail.length)).fill("0"), ...tail] : head;
  return !more && groups.length === 8 && groups.every((group) => /^[\da-f]{1,4}$/i.test(group)) ? join(groups, 16, 16) : "";
}

/** @param {Offer} network */
export const prefixOf = ({ id }) => Number(id.split("/")[1]);

/**
 * The smallest network that holds the address.
 * @param {Offer[]} networks @param {string} address
 */
export const networkOf = (networks, address) => networks
  .filter((one) => bitsOf(one.id).length === bitsOf(address).length && bitsOf(address).startsWith(bitsOf(one.id).slice(0, prefixOf(one))))
  .sort((a, b) => prefixOf(b) - prefixOf(a))[0];

/**
 * As lvs.cf writes it: dotted for IPv4, the prefix length for IPv6.
 * @param {Offer} network
 */
export const maskOf = (network) => (network.id.includes(":") ? String(prefixOf(network))
  : [0, 8, 16, 24].map((at) => 256 - 2 ** (8 - Math.min(8, Math.max(0, prefixOf(network) - at)))).join("."));
