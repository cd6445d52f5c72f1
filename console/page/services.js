// SPDX-License-Identifier: GPL-2.0-or-later
// Services: the table and its filter.
import { actionButton } from "./action.js";
import { h, valueOf } from "./dom.js";
import { count, shortName } from "./format.js";
import { failedOn, link, placeOf, reasonOf, serviceStatus, servicesOf } from "./model.js";
import { servicePanel } from "./service_panel.js";
import { redraw } from "./store.js";
import { badge, empty, formButton, heading, notice, since, table } from "./widgets.js";

/** @typedef {import("./types.js").Service} Service */

const filter = { text: "", problems: false };

/** @param {Partial<typeof filter>} change */
function setFilter(change) {
  Object.assign(filter, change);
  redraw();
}

/** @param {Service} service @param {Set<string>} troubled */
function matches(service, troubled) {
  const text = `${shortName(service.name)} ${placeOf(service)} ${serviceStatus(service).word}`.toLowerCase();
  return (!filter.problems || troubled.has(service.name)) &&
    filter.text.toLowerCase().split(" ").every((part) => text.includes(part));
}

/** @param {import("./types.js").State} state @param {string} name */
export function view(state, name) {
  if (!state.cluster?.services) return [heading("Services"), notice("bad", state.errors.cluster || "rgmanager does not answer.")];
  const all = servicesOf(state);
  const create = formButton("New service", "#/new", "primary");
  if (!all.length) return [heading("Services", create), empty("No service is configured. An assistant adds one in a few steps.")];
  const { maintenance } = state.cluster;
  const troubled = new Set(state.problems?.map(({ about }) => about.service));
  const shown = all.filter((service) => matches(service, troubled));
  const chosen = all.find((service) => service.name === name);
  return [
    heading("Services",
      h("span.dim", { role: "status" }, shown.length < all.length && `${shown.length} of `, count(all.length, "service")),
      h("input", { type: "search", "aria-label": "Filter", placeholder: "Name, node or state", value: filter.text,
        oninput: (/** @type {Event} */ event) => setFilter({ text: valueOf(event) }) }),
      h("label.line", null, h("input", { type: "checkbox", checked: filter.problems,
        onchange: () => setFilter({ problems: !filter.problems }) }), "Only problems"),
      !maintenance && actionButton({ verb: "Begin maintenance", subject: "of all services", request: { action: "maintenance-on" },
        warning: "Until it ends, no service is checked and none fails over." }, { role: "admin" }), create),
    maintenance && notice("warn", h("div.tools", null, h("span.grow", null, h("b", null, `Maintenance mode: ${maintenance}. `),
      "rgmanager starts, stops and checks nothing, so the states below may be old."),
    actionButton({ verb: "End maintenance", subject: "of all services", request: { action: "maintenance-off" } }, { role: "admin" }))),
    name && !chosen && notice("warn", `There is no service ${shortName(name)}.`),
    h("div.split.roomy", null,
      shown.length ? table(["Name", "State", "Node", "Since", "Reason"], shown.map((service) => ({
        key: service.name, current: service === chosen,
        cells: [h("a.name", { href: link("services", service.name) }, shortName(service.name)), badge(serviceStatus(service)),
          placeOf(service) || failedOn(service), since(service.last_transition), h("p.dim", null, reasonOf(service))],
      }))) : empty("No service matches the filter."),
      chosen && servicePanel(state, chosen)),
  ];
}
