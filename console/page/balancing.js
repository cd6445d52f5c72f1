// SPDX-License-Identifier: GPL-2.0-or-later
// Balancing: the LVS routers, their virtual servers and real servers.
import { actionButton } from "./action.js";
import { h } from "./dom.js";
import { age } from "./format.js";
import { configuredRouters, editRouter } from "./lvs_edit.js";
import { link, routersOf } from "./model.js";
import { now, redraw, store } from "./store.js";
import { spanChoice, virtualTrends } from "./trends.js";
import { badge, button, empty, formButton, heading, meter, notice, table } from "./widgets.js";

/**
 * @typedef {ReturnType<typeof routersOf>[0]} Router
 * @typedef {import("./types.js").VirtualServer} VirtualServer
 * @typedef {import("./types.js").RealServer} RealServer
 */

const WINDOW_MS = 300000;
// A chart asks every node, so the others open on request.
const OPEN_CHARTS = 2;
const WEIGHT = [{ name: "weight", label: "Weight", hint: "0 to 65535, or \"default\" for the configured weight." }];

/**
 * The connections of each virtual server so far, since this screen was first opened.
 * @type {Map<string, {ms: number, total: number}[]>}
 */
const samples = new Map();
/** @type {Map<string, boolean>} whether the user has opened or closed the charts of a virtual server */
const charted = new Map();

/** @param {VirtualServer} virtual */
const connections = (virtual) => virtual.servers.reduce((sum, server) => sum + (server.connections || 0), 0);

function sample() {
  for (const { name, now_ms: ms, virtuals = [] } of store.state ? routersOf(store.state) : []) {
    for (const virtual of virtuals) {
      const key = `${name}/${virtual.name}`;
      const kept = (samples.get(key) || []).filter((old) => old.ms > ms - WINDOW_MS && old.ms < ms);
      samples.set(key, [...kept, { ms, total: connections(virtual) }]);
    }
  }
}
addEventListener("state", sample);
sample();

/** @param {string} key */
function rateLine(key) {
  const all = samples.get(key) || [];
  // The sum falls when a server leaves the table; that interval has no rate.
  const rates = all.slice(1).map(({ ms, total }, i) => ({ ms, rate: 1000 * (total - all[i].total) / (ms - all[i].ms) }))
    .filter(({ rate }) => rate >= 0);
  if (!rates.length) return null;
  const last = rates[rates.length - 1];
  const top = Math.max(1, ...rates.map(({ rate }) => rate));
  const points = rates.map(({ ms, rate }) => `${100 - 100 * (last.ms - ms) / WINDOW_MS} ${1 - rate / top}`);
  return [h("svg.rate", { viewBox: "0 0 100 1", preserveAspectRatio: "none", "aria-hidden": "true" }, h("path", { d: `M${points.join("L")}` })),
    h("span.dim", null, `${last.rate.toFixed(1)} connections/s`)];
}

/** @param {RealServer} server @returns {import("./model.js").Status} */
function serverStatus({ state, mode, open }) {
  if (mode === "disabled") return { tone: "off", word: mode };
  if (mode === "drained") return open ? { tone: "busy", word: `draining, ${open} open` } : { tone: "warn", word: mode };
  return { tone: state === "up" && "ok" || state === "down" && "bad" || "busy", word: state };
}

/** @param {RealServer} server */
const hostOf = ({ address }) => address.replace(/:\d+$/, "").replace(/^\[|\]$/g, "");

/**
 * lvsadm acts on every server of a name or address, and lvs.cf may repeat both.
 * @param {Router} router @param {VirtualServer} virtual @param {RealServer} server
 */
function target(router, virtual, server) {
  const rivals = (router.virtuals || []).filter(({ name }) => name === virtual.name).flatMap(({ servers }) => servers);
  const hits = (/** @type {string} */ word) => rivals.filter((other) => other.name === word || hostOf(other) === word).length;
  const word = hits(hostOf(server)) < hits(server.name) ? hostOf(server) : server.name;
  return { operand: `${virtual.name}/${word}`,
    warning: hits(word) > 1 ? `This acts on ${hits(word)} real servers, because lvs.cf repeats their names.` : "" };
}

/** @param {Router} router @param {VirtualServer} virtual @param {RealServer} server */
function serverRow(router, virtual, server) {
  const { operand, warning } = target(router, virtual, server);
  const share = (server.connections || 0) / (connections(virtual) || 1);
  const offer = (/** @type {string} */ verb, /** @type {string} */ action, more = {}) => actionButton({ verb, subject: server.name,
    request: { action, router: router.name, server: operand, on: router.node === store.state?.node ? "" : router.node },
    warning, ...more });
  return { key: server.name, cells: [
    h("div", null, h("b.name", null, server.name), " ", h("code.dim", null, server.address)), badge(serverStatus(server)),
    server.weight_now === server.weight ? server.weight : `${server.weight_now} (configured: ${server.weight})`,
    meter(share, `${Math.round(share * 100)} %`), server.open, h("p.dim", null, server.last_check?.why),
    h("div.buttons", null, server.mode === "enabled" ? offer("Drain", "server-drain") : offer("Enable", "server-enable"),
      server.mode !== "disabled" && offer("Disable", "server-disable"), offer("Weight", "server-weight", { inputs: WEIGHT }))] };
}

/** @param {Router} router @param {VirtualServer} virtual @param {number} index */
function virtualSection(router, virtual, index) {
  const key = `${router.name}/${virtual.name}`;
  const open = charted.get(key) ?? index < OPEN_CHARTS;
  const toggle = () => {
    charted.set(key, !open);
    redraw();
  };
  const serving = virtual.servers.filter((server) => serverStatus(server).tone === "ok").length;
  return h("section", { "data-key": key },
    h("div.heading", null,
      h("div.tools", null, h("h2.name", null, virtual.name), h("code", null, virtual.service), h("span.dim", null, virtual.scheduler),
        badge({ tone: serving === virtual.servers.length && "ok" || serving && "warn" || "bad",
          word: `${serving} of ${virtual.servers.length} serve` })),
      h("div.tools", null, rateLine(key), button(open ? "Hide charts" : "Show charts", toggle))),
    table(["Real server", "State", "Weight", "Share", "Open", "Last check", "Actions"],
      virtual.servers.map((server) => serverRow(router, virtual, server))),
    open && store.state && h("div.card", null, spanChoice(), virtualTrends(store.state, key)));
}

/** @param {string} name */
const editButton = (name) => formButton("Edit", link("balancing", name));

/** @param {Record<string, string>} pulse */
function restartWarning({ state, partner_state: partner, partner_health: health, file_state: file }) {
  if (state !== "active") return "This router does not serve. Until pulse is back, it cannot take over.";
  return partner === "standby" && health !== "unable"
    ? `This router stops, and its partner takes over${file === "differs" ? " with its own, different lvs.cf" : ""}.`
    : "No partner can take over. Clients get no answer until pulse is back.";
}

/** @param {string} node @param {NonNullable<import("./types.js").State["pulse"]>} pulse */
function failoverSection(node, { state, partner_state: partner, failover_services: services = [], file_state: file }) {
  /** @type {import("./model.js").Status} */
  let status = { tone: ["starting", "stopping"].includes(state) ? "busy" : "warn", word: state === "standby" ? "not running" : state };
  if (state === "active") status = { tone: "ok", word: `running on ${node}` };
  else if (partner === "active") {
    // The rows come from this machine's file.
    status = file === "equal" ? { tone: "ok", word: "running on the partner" } : { tone: "warn", word: "not known: the partner's file may differ" };
  }
  const rows = services.map(({ name, address, device }) =>
    ({ key: name, cells: [h("b.name", null, name), badge(status), h("code", null, address), h("code.dim", null, device)] }));
  return h("section", { "data-key": "failover" },
    h("div.heading", null, h("h2", null, "Failover services"), editButton("lvs")),
    rows.length ? table(["Service", "State", "Address", "Device"], rows)
      : notice("bad", "fos cannot use lvs.cf. See ", h("code", null, "fos -t"), "."));
}

/** @param {string} node @param {Record<string, string>} pulse */
function pairCards(node, pulse) {
  const { role, state, health, failure, partner, heard_on: channels, last_heartbeat: heard, file } = pulse;
  const tone = (/** @type {string} */ word) => word === "active" && "ok" || word === "standby" && "off" || "warn";
  return h("div.columns", null,
    h("div.card", { "data-key": "self" },
      h("div.line", null, h("h3.name.grow", null, `${node}, the ${role}`), badge({ tone: tone(state), word: `${state}, ${health}` })),
      failure && h("p", null, failure),
      h("div.buttons", null, actionButton({ verb: "Restart pulse", subject: `on ${node}`, request: { action: "pulse-restart" },
        warning: restartWarning(pulse) }, { role: "admin" }))),
    h(channels ? "div.card" : "div.card.absent", { "data-key": "partner" },
      h("div.line", null, h("h3.grow", null, "Partner"),
        badge({ tone: pulse.partner_state === "none" ? "off" : tone(pulse.partner_state), word: partner })),
      channels && h("p.dim", null, `Heartbeats: ${channels.replace(" ", " and ")}`),
      heard && h("p.dim", null, `Last heartbeat: ${age(now() - Date.parse(heard) / 1000)} ago`),
      file && badge({ tone: pulse.file_state === "equal" ? "ok" : "warn", word: `lvs.cf: ${file}` })));
}

/** @param {Router} router */
const routerSection = (router) => [
  h("div.card", { "data-key": `${router.node}/${router.name}` },
    h("div.line", null, h("h2.grow", null, `Router ${router.name} on ${router.node}`),
      badge({ tone: router.state === "running" ? "ok" : "warn", word: router.state }), editButton(router.name)),
    router.network && h("p.dim", null, `Network ${router.network} · director ${router.director} · `,
      h("code", null, router.addresses?.map(({ address }) => address).join(", "))),
    router.reload_error && notice("warn", h("b", null, "The last reload was refused. The earlier configuration goes on."),
      h("p.lines", null, router.reload_error.trim()))),
  router.virtuals?.map((virtual, i) => virtualSection(router, virtual, i))];

/** @param {import("./types.js").State} state @param {string} name @param {string[]} more */
export function view(state, name, more) {
  if (name) return editRouter(state, name, more);
  const routers = routersOf(state);
  /** @type {string[]} */
  const names = configuredRouters(state).data?.elements.map((/** @type {Element} */ e) => e.getAttribute("name")) || [];
  const fos = state.pulse?.failover_services !== undefined;
  const unseen = (state.quorum && names || !fos && ["lvs"] || []).filter((other) => !routers.some((router) => router.name === other));
  return [
    heading("Balancing", state.quorum && formButton("New balancer", "#/new/balancer", "primary")),
    state.errors.routers && notice("bad", state.errors.routers),
    state.errors.pulse && notice("bad", state.errors.pulse),
    state.pulse && pairCards(state.node, state.pulse),
    fos && state.pulse && failoverSection(state.node, state.pulse),
    routers.map(routerSection),
    unseen.map((other) => h("div.card.absent", { "data-key": other },
      h("div.line", null, h("h2.grow", null, `Router ${other}`), editButton(other)),
      h("p.dim", null, state.quorum ? "It does not run, or its node has no console." : `It does not run on ${state.node}.`,
        !state.quorum && !state.pulse && [" Start a pair with ", h("code", null, "systemctl enable --now pulse"), " on both machines."]))),
    !routers.length && !unseen.length && !fos && empty("The cluster has no router. An assistant adds one in a few steps."),
  ];
}
