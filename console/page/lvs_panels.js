// SPDX-License-Identifier: GPL-2.0-or-later
// The forms of a router: global settings, redundancy, virtual servers, their monitoring, and real servers. lvs.cf(5) has the keys.
import { h, valueOf } from "./dom.js";
import { TextBlock } from "./lvs_blocks.js";
import { button, empty, field, section, table } from "./widgets.js";

/**
 * @typedef {import("./lvs_blocks.js").Block} Block
 * @typedef {[string, string, (string | string[] | boolean)?, string?]} Field
 *   key, label, default, help. "KEY/0" and "KEY/1" are the two words of a value. A list is a choice whose first is the default.
 */

/** @type {Record<string, string>} */
const WORDS = {
  nat: "NAT", direct: "Direct routing", tunnel: "Tunnelling", lvs: "Load balancing", fos: "Failover services", tcp: "TCP", udp: "UDP",
  wlc: "Weighted least connections", rr: "Round robin", wrr: "Weighted round robin", lc: "Least connections",
  lblc: "Locality-based least connections", lblcr: "Locality-based, with replication", dh: "Destination hash", sh: "Source hash",
  sed: "Shortest expected delay", nq: "Never queue", mh: "Maglev hash", fo: "Weighted failover", ovf: "Weighted overflow",
  twos: "Two random choices", plain: "Send and expect", http: "HTTP", https: "HTTPS", dns: "DNS", "": "Inherited",
};
const NETWORKS = ["nat", "direct", "tunnel"];

/** @type {Record<string, Field[]>} */
const FIELDS = {
  machine: [["primary", "Primary, public address"], ["primary_private", "Primary, private address", "", "For a second heartbeat."],
    ["service", "Service", ["lvs", "fos"]]],
  network: [["network", "Forwarding", NETWORKS]],
  nat: [["nat_router/0", "NAT router address", "", "The default gateway of the real servers."], ["nat_nmask", "NAT router netmask"],
    ["nat_router/1", "NAT router device", "", "Such as eth1:1."]],
  timeouts: [["tcp_timeout", "TCP", "0", "Seconds; 0 leaves the kernel's."], ["tcpfin_timeout", "TCP after FIN", "0"], ["udp_timeout", "UDP", "0"],
    ["drain_timeout", "Draining a removed server", "3600"]],
  backup: [["backup_active", "The backup takes part", false], ["backup", "Public address"],
    ["backup_private", "Private address"]],
  heartbeat: [["keepalive", "Interval", "2", "Seconds."], ["deadtime", "Assume dead after", "5", "Seconds."], ["heartbeat_port", "UDP port", "539"],
    ["monitor_links", "Watch the links", false], ["failback", "The primary takes the service back", false],
    ["active_cmd", "Command when active"], ["inactive_cmd", "Command when passive"]],
  sync: [["syncdaemon", "Connections survive a move", false], ["syncd_iface", "Device", "eth0"], ["syncd_id", "Number of the pair", "0"]],
  key: [["heartbeat_key", "Key file", "", "A path. It authenticates the routers to each other."]],
  address: [["address/0", "Virtual address"], ["vip_nmask", "Netmask"], ["address/1", "Device", "", "Such as eth0:1."], ["port", "Port", "80"]],
  virtual: [["protocol", "Protocol", ["tcp", "udp"]],
    ["scheduler", "Scheduler", ["wlc", "rr", "wrr", "lc", "lblc", "lblcr", "dh", "sh", "sed", "nq", "mh", "fo", "ovf", "twos"]],
    ["persistent", "Persistence", "0", "Seconds for which a client keeps its server."]],
  rare: [["pmask", "Persistence netmask"], ["fwmark", "Firewall mark"], ["mark_ports", "Further ports with the mark"],
    ["sorry_server", "Sorry server", "", "Serves while no other does."], ["network", "Forwarding", ["", ...NETWORKS]],
    ["hash_port", "Hash the client's port too", false], ["one_packet", "Schedule each UDP packet", false]],
  failover: [["start_cmd", "Start command", "", "Split at blanks, and run as root."],
    ["stop_cmd", "Stop command", "", "It must succeed for a service that has crashed, too."],
    ["timeout", "Time limit", "10", "Seconds for a check. A start or stop gets three times that."]],
  check: [["check", "Check", ["plain", "http", "https", "dns"]]],
  plain: [["send", "Send", "", "\\r, \\n and \\t are understood."], ["expect", "Expect", "", "How the answer begins; * is anything."],
    ["use_regex", "Expect is a regular expression", false], ["send_program", "Sending program", "", "Runs instead; %h is the server, %p its port."]],
  http: [["check_path", "Path", "/"], ["check_status", "Good status codes", "200-299"], ["check_body", "Text in the answer"], ["check_host", "Host"]],
  dns: [["check_host", "Name to ask for"]],
  timing: [["timeout", "Time limit", "10", "Seconds."], ["interval", "Interval", "", "Seconds; by default the time limit."],
    ["reentry", "Re-entry time", "180", "Seconds of good answers."],
    ["fall", "Failures until it is out", "1"], ["rise", "Successes until it is back"], ["check_port", "Port to check"],
    ["load_monitor", "Load monitor", "none", "none, uptime, rup or ruptime."],
    ["quiesce_server", "A failed server stays, with weight 0", false], ["check_vip", "Check the virtual address too", false]],
  server: [["address", "Address"], ["port", "Port"], ["weight", "Weight", "1"]],
};

/** @param {Block} block @param {Field} about @param {object} [more] */
function control(block, [name, , fallback = ""], more) {
  const [key, part] = name.split("/");
  const words = [...block.get(key).split(" "), ""];
  const value = part ? words[Number(part)] : block.get(key);
  const set = (/** @type {string} */ text) => {
    if (part) words[Number(part)] = text.trim();
    block.set(key, part ? words.join(" ").trimEnd() : text);
  };
  const oninput = (/** @type {Event} */ event) => set(valueOf(event));
  if (typeof fallback === "boolean") {
    return h("input", { name, type: "checkbox", checked: Number(value) === 1, onchange: () => set(Number(value) ? "0" : "1") });
  }
  if (typeof fallback === "string") return h("input", { name, value, placeholder: fallback, spellcheck: "false", oninput, ...more });
  const chosen = value || fallback[0];
  return h("select", { name, value: chosen, onchange: oninput },
    [...new Set([...fallback, chosen])].map((word) => new Option(Object.keys(WORDS).includes(word) ? WORDS[word] : word, word)));
}

/** @param {Block} block @param {(string | false)[]} groups of FIELDS */
const fields = (block, ...groups) => groups.flatMap((group) => (group ? FIELDS[group] : [])).map((about) => (typeof about[2] === "boolean"
  ? h("label.switch", { "data-key": about[0] }, control(block, about), about[1]) : field(about[1], control(block, about), about[3])));

/** @param {string} title @param {import("./types.js").Child[]} controls */
const card = (title, ...controls) => h("div.card.form", { "data-key": title }, h("h2", null, title), h("div.fields", null, controls));

/** @param {Block} block @param {object} [more] */
const nameInput = (block, more) => h("input", { name: "name", value: block.name, spellcheck: "false", ...more,
  oninput: (/** @type {Event} */ event) => block.rename(valueOf(event)) });

/** @param {Block} top */
export const kindOf = (top) => (top.get("service") === "fos" ? "failover" : "virtual");

/** @param {Block} top */
export const globalPanel = (top) => [
  top instanceof TextBlock && card("Router", fields(top, "machine")),
  kindOf(top) === "virtual" && [
    card("Network", fields(top, "network", Boolean(["", "nat"].includes(top.get("network")) || top.get("nat_router")) && "nat")),
    card("Time-outs", fields(top, "timeouts"))]];

/** @param {Block} top */
export const redundancyPanel = (top) => [
  h("p.dim", null, top instanceof TextBlock ? "Backup and heartbeat are for a pair without a cluster. They take effect when pulse restarts."
    : "The cluster moves this router, so it needs no heartbeat of its own."),
  top instanceof TextBlock && [card("Backup", fields(top, "backup")),
    card("Heartbeat", fields(top, "heartbeat", kindOf(top) === "failover" && "key"))],
  kindOf(top) === "virtual" && card("Connection sync", fields(top, "sync", "key"))];

/** @param {Block} parent @param {string} kind @param {string} stem */
function addBlock(parent, kind, stem) {
  const taken = parent.blocks(kind).map(({ name }) => name);
  let n = taken.length + 1;
  while (taken.includes(stem + n)) n++;
  parent.add(kind, stem + n);
  return taken.length;
}

/** @param {Block} block */
const activeSwitch = (block) => h("label.line", null,
  h("input", { type: "checkbox", name: "active", checked: block.active, onchange: () => block.set("active", block.active ? "0" : "1") }), "Active");

/** @param {Block} top @param {string} base the address of this panel */
export function virtualList(top, base) {
  const kind = kindOf(top);
  const balances = kind === "virtual";
  const noun = balances ? "virtual server" : "failover service";
  const all = top.blocks(kind);
  return [
    all.length ? table(["Name", "Address", "Port", balances ? "Real servers" : "Start command", "State", "Actions"], all.map((block, i) => ({
      key: `${kind}${i}`, cells: [h("a.name", { href: `${base}/${i}` }, block.name || "(no name)"), h("code", null, block.get("address")),
        `${block.get("port") || 80}/${block.get("protocol") || "tcp"}`,
        balances ? block.blocks("server").length : h("code", null, block.get("start_cmd")), activeSwitch(block),
        h("div.buttons", null, button("Edit", () => (location.hash = `${base}/${i}`)), button("Delete", () => top.remove(block)))] })))
      : empty(`There is no ${noun} yet.`),
    h("div.buttons", null, button(`Add a ${noun}`, () => (location.hash = `${base}/${addBlock(top, kind, kind)}`)))];
}

/** @param {Block} virtual */
const serverList = (virtual) => section("Real servers",
  virtual.blocks("server").length > 0 && table(["Name", "Address", "Port", "Weight", "State", "Actions"],
    virtual.blocks("server").map((server, i) => ({ key: `server${i}`, cells: [
      nameInput(server, { "aria-label": "Name" }),
      ...FIELDS.server.map((about) => control(server, about,
        { "aria-label": about[1], ...about[0] === "port" && { placeholder: virtual.get("port") || "80" } })),
      activeSwitch(server), button("Delete", () => virtual.remove(server))] }))),
  h("div.buttons", null, button("Add a real server", () => addBlock(virtual, "server", "server"))));

/** @param {Block} top @param {Block} block */
export function virtualPanel(top, block) {
  const name = field("Name", nameInput(block));
  if (kindOf(top) === "failover") {
    return [card("Failover service", name, fields(block, "address")), card("Commands and check", fields(block, "failover", "plain"))];
  }
  const check = { http: "http", https: "http", dns: "dns" }[block.get("check")] || "plain";
  // What belongs to another kind of check stays visible while it is set, since lvsd may refuse it.
  const left = ["plain", "http"].filter((group) => group !== check && !(check === "dns" && group === "http"))
    .filter((group) => FIELDS[group].some(([key]) => block.get(key)));
  return [
    h("div.card.form", null, h("h2", null, "Virtual server"), h("div.fields", null, name, fields(block, "address", "virtual")),
      h("details", null, h("summary", null, "More settings"), h("div.fields", null, fields(block, "rare")))),
    serverList(block),
    card("Monitoring", fields(block, "check", check, ...left, "timing"))];
}
