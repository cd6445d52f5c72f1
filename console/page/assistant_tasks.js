// SPDX-License-Identifier: GPL-2.0-or-later
// The table of assistants: what each one asks, and the elements that follow from the answers. Nothing is drawn here.
import { call } from "./api.js";
import { bitsOf, maskOf, networkOf } from "./assistant_offers.js";
import {
  ADDRESS, addService, addressFault, addressOf, bare, choiceOf, everywhere, nameQuestion, offerOf, sectionOf, unique, used,
} from "./assistant_parts.js";
import { REPLICATED } from "./assistant_replica.js";
import { bytes } from "./format.js";

/**
 * @typedef {import("./assistant_offers.js").Offer} Offer
 * @typedef {import("./config_draft.js").Draft} Draft
 * @typedef {import("./config_draft.js").Tree} Tree
 * @typedef {{v: Record<string, string>, offers: Record<string, Offer[]>, unsure: string[], root: Element,
 *   state: import("./types.js").State}} Context
 *   the answers so far with their defaults, the inventory by kind, the kinds that a node did not list, and the cluster.conf in force
 * @typedef {string | false | undefined} Text
 *
 * @typedef {object} Question
 * @property {string} name
 * @property {string} label
 * @property {string | ((c: Context) => string)} help
 * @property {(c: Context) => [string, string][]} [choices] values and their texts
 * @property {string} [other] the choice that opens a field for any value
 * @property {string} [none] the choice of no value
 * @property {(c: Context) => Text} [fallback]
 * @property {(c: Context) => unknown} [when] it is asked only if this is true
 * @property {(value: string, c: Context) => Text} [fault] why the answer cannot be used
 * @property {(value: string, c: Context) => Text} [advice] what is left to do on the nodes
 * @property {boolean} [optional]
 * @property {boolean} [rare] folded away
 * @property {boolean} [secret]
 *
 * @typedef {object} Task
 * @property {string} title
 * @property {string} about
 * @property {string[]} needs kinds of the inventory
 * @property {Question[]} questions each may use the answers before it
 * @property {(c: Context, draft: Draft) => string} build changes the draft; returns service:NAME, vm:NAME or node:NAME
 * @property {{label: string, run: (c: Context, draft: Draft) => Promise<string>}} [test] before the review; it throws its verdict
 * @property {(c: Context, save: Step) => Step[]} [steps] what Apply does, if that is more than to save the draft
 * @property {(c: Context) => [string, string?][]} [next] what is left to the user: sentences, each with a line to copy
 * @property {RegExp} [resolved] the warnings of the rehearsal that the steps resolve
 *
 * @typedef {{text: string, run: () => Promise<unknown>, undo?: string}} Step
 */

/** @type {Record<string, string>} */
const SERVERS = { nginx: "nginx", apache: "Apache", postgresql: "PostgreSQL", mysql: "MariaDB or MySQL", nfsserver: "NFS", samba: "Samba" };
// The cluster itself runs on these.
const OWN_UNITS = /^(ccsd|cman\w*|corosync.*|dlmd?|fenced|gnbd_\w+|hawser-.*|pulse|qdiskd|rgmanager|systemd-.*)\.service$/;
/** @type {Record<string, {title: string, stem: string, asks: string[], fixed?: Record<string, string>}>} */
const FENCE_AGENTS = {
  fence_ipmilan: { title: "BMC with IPMI (iDRAC, iLO, IMM)", stem: "bmc", asks: ["login", "passwd", "cipher"], fixed: { lanplus: "1" } },
  fence_redfish: { title: "BMC with Redfish", stem: "bmc", asks: ["login", "passwd", "tls"] },
  fence_apc_snmp: { title: "APC power switch", stem: "switch", asks: ["community", "port"] },
  fence_virsh: { title: "Host of a libvirt guest, over SSH", stem: "host", asks: ["login", "passwd", "port"] },
};

/** @param {string} list */
const wordsOf = (list) => list.split(/[\s,]+/).filter(Boolean);
/** @param {string} value */
const pathFault = (value) => !value.startsWith("/") && "Give a path that begins with /.";
/** @param {string} value */
const portFault = (value) => !(/^\d+$/.test(value) && Number(value) > 0 && Number(value) < 65536) && "Give a number from 1 to 65535.";

/** @param {Offer | undefined} offer @param {string} command what keeps it from starting at boot */
function adviceOn(offer, command) {
  const enabled = [...new Set(offer?.copies.filter((copy) => copy.enabled).map(({ node }) => node))];
  return [offer?.lacking.length && `It is missing on ${offer.lacking.join(", ")}, so the service cannot run there.`,
    enabled.length && `It starts by itself on ${enabled.join(", ")}, but only the cluster may start it. Run there: ${command}`]
    .filter(Boolean).join(" ");
}

/** @param {Offer | undefined} offer @param {string} command what stops it */
function runningFault(offer, command) {
  const nodes = offer?.copies.filter(({ running }) => running).map(({ node }) => node).join(", ");
  return nodes && `It runs on ${nodes}, and the cluster might start it on a second node. Run there: ${command}. Then look again.`;
}

/** @param {string} value @param {Context} c */
const mountFault = (value, { root }) => pathFault(value) ||
  used(root, "rm [mountpoint]", "mountpoint").some((other) => other.replace(/\/*$/, "") === value.replace(/\/*$/, "")) &&
    "Another service mounts its storage here. On one node, one would hide the other.";

/** @param {string} what the setting that names the data @returns {Question["advice"]} */
const dataAdvice = (what) => (file, { v, root }) => [v.storage &&
  `In ${file}, ${what} must lie below ${v.mountpoint}. Otherwise each node serves its own files, and a failover leaves them behind.`,
used(root, "rm [config_file]", "config_file").includes(file) &&
  `Another service uses ${file}. Give this one its own file, with its own address and pid file, or the two cannot share a node.`,
].filter(Boolean).join(" ");

/** @type {Question["advice"]} */
const linkAdvice = (_, { root }) => Boolean(root.querySelector("altname")) && !root.querySelector("rm lvs, totem[link_mode], totem[rrp_mode]") &&
  "With a balancer, the nodes by default use all their cluster links at once (link_mode). If that is new, each node takes it over " +
  "when it next leaves and joins. Until then, each change of the configuration reminds you.";

/** @param {string[]} types @returns {Question} */
const serverQuestion = (types) => ({ name: "type", label: "Server", help: "Each node that shall run the service needs it installed.",
  choices: ({ offers }) => types.map((type) => {
    const offer = offerOf(offers.servers, type);
    return offer ? choiceOf(offer, SERVERS[type]) : [type, `${SERVERS[type]} (not installed)`];
  }),
  fallback: ({ offers }) => types.find((type) => offerOf(everywhere(offers.servers), type)),
  advice: (value, { offers }) => (offerOf(offers.servers, value)
    ? adviceOn(offerOf(offers.servers, value), `systemctl disable --now ${offerOf(offers.servers, value)?.unit}`)
    : "Install it on the nodes before you apply this.") });

/** @param {Offer} offer */
const deviceOf = (offer) => (offer.group ? `/dev/${offer.group}/${offer.volume}` : offer.id);

/**
 * What every node sees, none has mounted, and no resource names.
 * @param {Context} c
 */
function freeStorage({ offers, root, unsure }) {
  if (unsure.includes("storage")) return [];
  const taken = used(root, "rm [device]", "device");
  return everywhere(offers.storage).filter((offer) => !used(root, "rm lvm", "vg_name").includes(offer.group) &&
    !offer.copies.some((copy) => copy.busy || [deviceOf(offer), copy.device, `LABEL=${copy.label}`].some((name) => taken.includes(name))));
}

/** @type {Question} */
const STORAGE = { name: "storage", label: "Shared storage", other: "Another device…",
  help: (c) => c.unsure.includes("storage") && "Not every node has listed its disks, so none is offered. Look again, or give a device." ||
    (freeStorage(c).length ? "A file system that all nodes see, and that none has mounted. Its data stays."
      : "No unused file system is visible on all nodes. Unmount one, make one on an empty disk, or give a device."),
  choices: (c) => freeStorage(c).map((offer) => [offer.id, offer.group ? `${offer.group}/${offer.volume}: LVM, ${bytes(offer.bytes)}`
    : `${offer.label || offer.device}: ${offer.type}, ${bytes(offer.bytes)}`]),
  fault: (value, c) => !offerOf(c.offers.storage, value) && !/^(\/dev\/|UUID=|LABEL=)./.test(value) && "Give /dev/…, UUID=… or LABEL=…." };
/** @type {Question} */
const OPTIONAL_STORAGE = { ...STORAGE, none: "None", optional: true };
/** @type {Question} */
const MOUNTPOINT = { name: "mountpoint", label: "Mount point", help: "The storage appears here, on the node that runs the service.",
  when: ({ v }) => v.storage, fallback: ({ v }) => `/srv/${v.name}`, fault: mountFault };
/** @type {Question} */
const PREFERRED = { name: "preferred", label: "Preferred node", help: "It starts there if it can. It does not move back by itself.",
  none: "None", optional: true, rare: true, choices: ({ root }) => used(root, "clusternode", "name").map((node) => [node, node]) };

/** @param {Context} c @param {Tree[]} inner what starts on top of the file system @returns {Tree[]} */
function storageOf({ v, offers }, ...inner) {
  const offer = offerOf(offers.storage, v.storage);
  /** @type {Tree} */
  const fs = ["fs", { name: v.name, device: offer ? deviceOf(offer) : v.storage, mountpoint: v.mountpoint, fstype: offer?.type,
    force_unmount: "1" }, ...inner];
  if (!v.storage) return [];
  return offer?.group ? [["lvm", { name: v.name, vg_name: offer.group, lv_name: offer.volume }], fs] : [fs];
}

/** @param {Context} c @param {Draft} draft @param {Tree} server */
const addServer = (c, draft, server) => addService(c, draft, "service", {}, ...storageOf(c), ...addressOf(c), server);

/** @type {Task["build"]} */
const buildServer = (c, draft) => addServer(c, draft, [c.v.type, { name: c.v.name, config_file: c.v.config }]);

/** @type {Task["build"]} */
function buildFileServer(c, draft) {
  const { name, type, clients, mountpoint } = c.v;
  const fsid = String(Math.max(0, ...used(c.root, "rm [fsid]", "fsid").map((id) => Number(id) || 0)) + 1);
  if (type !== "nfsserver") return buildServer(c, draft);
  return addService(c, draft, "service", {}, ...storageOf(c, ["nfsserver", { name },
    ["nfsclient", { name, target: clients, path: `${mountpoint}/${c.v.folder}`, options: "rw,no_subtree_check", fsid }], ...addressOf(c)]));
}

/** @type {Task["build"]} */
function buildContainer(c, draft) {
  const { name, image, address, port, storage, mountpoint, inside } = c.v;
  const host = address.includes(":") ? `[${bare(address)}]` : bare(address);
  // Without a cgroup of podman's, the container stays in the one by which rgmanager knows that it has stopped.
  const options = ["--cgroups=disabled", address && `--publish ${host}:${port}:${port}`, storage && `--volume ${mountpoint}:${inside}`];
  return addServer(c, draft, ["ocf", { name, type: "podman", image, run_opts: options.filter(Boolean).join(" ") }]);
}

/** @type {Task["build"]} */
function buildBalancer(c, draft) {
  const { v, offers } = c;
  const placed = (/** @type {string} */ address) => `${bare(address)} ${networkOf(offers.networks, address).device}:1`;
  const mask = (/** @type {string} */ address) => maskOf(networkOf(offers.networks, address));
  return addService(c, draft, "service", {}, ["lvs", { name: v.name },
    ["router", { network: v.network, nat_router: v.gateway && placed(v.gateway), nat_nmask: v.gateway && mask(v.gateway) }],
    ["virtual", { name: v.name, address: placed(v.address), vip_nmask: mask(v.address), port: v.port, scheduler: v.scheduler,
      check: v.check === "http" && "http" },
      ...wordsOf(v.servers).map((address, i) => /** @type {Tree} */ (["server", { name: `server${i + 1}`, address }]))]]);
}

/** @param {string} value @param {Context} c */
const routerAddressFault = (value, c) => addressFault(value, c) ||
  new Set(networkOf(c.offers.networks, value).copies.map(({ device }) => device)).size > 1 &&
    "The nodes have this network on devices of different names. A router needs one name.";

/** @param {Context} c the chosen fence device, if cluster.conf has it already */
const knownDevice = ({ v, root }) => [...root.querySelectorAll("fencedevice")].find((e) => `use:${e.getAttribute("name")}` === v.device);

/**
 * A device that tells its nodes apart by outlet or address, or has none yet. Another node's BMC would switch off that node.
 * @param {Element} root
 */
const shareableDevices = (root) => used(root, "fencedevice", "name").filter((name) => [...root.querySelectorAll("method > device")]
  .every((use) => use.getAttribute("name") !== name || ["port", "plug", "ipaddr", "ip"].some((key) => use.hasAttribute(key))));

/** @param {string} parameter @returns {(c: Context) => boolean} */
const agentAsks = (parameter) => ({ v }) => Boolean(FENCE_AGENTS[v.device]?.asks.includes(parameter));

/** @param {Element | null} root @param {string} name */
const nodeElement = (root, name) =>
  /** @type {Element} */ ([...root?.querySelectorAll("clusternode") || []].find((node) => node.getAttribute("name") === name));

/** @type {Task["build"]} */
function buildFencing(c, draft) {
  const { node, device, ipaddr, login, passwd, community, port, tls, cipher } = c.v;
  const known = knownDevice(c)?.getAttribute("name");
  const name = known || unique(`${FENCE_AGENTS[device].stem}-${port ? ipaddr : node}`, used(c.root, "fencedevice", "name"));
  const fence = sectionOf(draft, "fence", nodeElement(draft.root, node));
  if (!known) {
    draft.build(sectionOf(draft, "fencedevices"), ["fencedevice",
      { name, agent: device, ipaddr, login, passwd, community, cipher, ...FENCE_AGENTS[device].fixed, ...tls && { [tls]: "1" } }]);
  }
  draft.build(fence, ["method", { name: unique("power", used(fence, "method", "name")) }, ["device", { name, port, ipaddr: known && ipaddr }]]);
  return `node:${node}`;
}

/**
 * The other node that has the address and outlet of this node's last device.
 * @param {Element} node
 */
function rivalOf(node) {
  const all = (/** @type {string} */ selector) => [...node.ownerDocument.querySelectorAll(selector)];
  const targetOf = (/** @type {Element} */ use) => {
    const definition = all("fencedevice").find((one) => one.getAttribute("name") === use.getAttribute("name"));
    return [["ipaddr", "ip"], ["ipport"], ["port", "plug"]]
      .map((keys) => keys.map((key) => definition?.getAttribute(key) || use.getAttribute(key)).find(Boolean)).join();
  };
  const own = [...node.querySelectorAll("method > device")].map(targetOf).pop();
  return all("method > device").find((use) => !node.contains(use) && targetOf(use) === own)?.closest("clusternode")?.getAttribute("name");
}

/**
 * Another node will do the fencing, and many a BMC cannot be reached from its own machine.
 * @param {Context} c @param {Draft} draft
 */
async function testFencing({ v: { node }, state }, draft) {
  const rival = rivalOf(nodeElement(draft.root, node));
  if (rival) throw new Error(`${rival} has this address and outlet, so fencing ${node} would switch ${rival} off. Correct one of them.`);
  const on = node === state.node && state.peers?.find((peer) => peer.console === "up")?.name || state.node;
  const method = nodeElement(draft.root, node).querySelectorAll("fence > method").length;
  const { result, why } = await call("fence/test", { xml: draft.text, base_version: draft.base, node, method, on });
  if (result === "failed") throw new Error(`The device failed the test from ${on}: ${why}`);
  if (result === "off" && state.members?.some(({ name, member }) => member && name === node)) {
    throw new Error(`The device says "off", but ${node} runs. It belongs to another machine: correct the address or the outlet.`);
  }
  return `The device answers ${on}${result === "reachable" ? "" : `, and the power is ${result}`}. Nothing was switched, ` +
    `so this does not prove that it belongs to ${node}. ` +
    `To prove it, run on another node: fence_tool drill --method ${method} ${node}`;
}

/** @param {Context} c @param {Draft} draft */
async function testBalancer({ v }, draft) {
  const { valid, findings } = await call("lvs/check", { router: v.name, xml: draft.text });
  if (!valid) throw new Error(findings);
  return findings.trim();
}

/** @type {Record<string, Task>} */
export const TASKS = {
  web: {
    title: "Web server", about: "nginx or Apache, on an address that moves with it.", needs: ["servers", "networks", "storage"],
    questions: [nameQuestion("web"), serverQuestion(["nginx", "apache"]), ADDRESS, OPTIONAL_STORAGE, MOUNTPOINT,
      { name: "config", label: "Configuration file", help: "The same on every node, or on the shared storage.", fault: pathFault,
        advice: dataAdvice("the document root"),
        fallback: ({ v }) => (v.type === "apache" ? "/etc/apache2/apache2.conf" : "/etc/nginx/nginx.conf") }, PREFERRED],
    build: buildServer,
  },
  database: {
    title: "Database", about: "PostgreSQL or MariaDB, with its data on shared storage.", needs: ["servers", "networks", "storage", "databases"],
    questions: [nameQuestion("db"), serverQuestion(["postgresql", "mysql"]), ADDRESS,
      { name: "config", label: "Database", other: "Another configuration file…", fault: pathFault,
        help: "Its configuration file. The data must be on the shared storage already: nothing is copied.",
        choices: ({ v, offers }) => offers.databases.filter(({ type }) => type === v.type).map((offer) => choiceOf(offer)) },
      STORAGE,
      { ...MOUNTPOINT, fallback: ({ v, offers }) => offerOf(offers.databases, v.config)?.data || `/srv/${v.name}`,
        fault: (value, c) => {
          const data = offerOf(c.offers.databases, c.v.config)?.data;
          return mountFault(value, c) || data && !`${data}/`.startsWith(value.replace(/\/*$/, "/")) &&
            `The data in ${data} would lie outside of the shared storage, and each node would have its own.`;
        },
        advice: (value, { v, offers }) => !offerOf(offers.databases, v.config) && v.config && !v.config.startsWith(value) &&
          `Make sure that ${v.config} puts the data below ${value}. Otherwise each node has its own.` }, PREFERRED],
    build: buildServer,
  },
  replicated: REPLICATED,
  files: {
    title: "File server", about: "NFS or Samba, for a file system on shared storage.", needs: ["servers", "networks", "storage"],
    questions: [nameQuestion("files"), serverQuestion(["nfsserver", "samba"]), ADDRESS, STORAGE, MOUNTPOINT,
      { name: "folder", label: "Exported folder", when: ({ v }) => v.type === "nfsserver", fallback: () => "files",
        help: "It must exist on the storage. The server keeps its own state beside it." },
      { name: "clients", label: "Clients", help: "The host or network that may read and write.", when: ({ v }) => v.type === "nfsserver",
        fallback: ({ v, offers }) => networkOf(offers.networks, v.address)?.id },
      { name: "config", label: "Configuration file", help: "It defines the shares. The same on every node, or on the shared storage.",
        when: ({ v }) => v.type === "samba", fallback: () => "/etc/samba/smb.conf", fault: pathFault,
        advice: dataAdvice("the path of each share") }, PREFERRED],
    build: buildFileServer,
  },
  guest: {
    title: "Virtual machine", about: "A guest of libvirt that restarts elsewhere, and migrates live.", needs: ["guests"],
    questions: [
      { name: "name", label: "Guest", other: "Another guest…", help: "Shut it down first. Its disks must be on storage that all nodes share.",
        choices: ({ offers, root }) => offers.guests.filter(({ id }) => !used(root, "rm vm", "name").includes(id)).map((offer) => choiceOf(offer)),
        fault: (value, { root, offers }) => used(root, "rm vm", "name").includes(value) && "The cluster runs this guest already." ||
          runningFault(offerOf(offers.guests, value), `virsh shutdown ${value}`),
        advice: (value, { offers }) => adviceOn(offerOf(offers.guests, value), `virsh autostart --disable ${value}`) },
      { name: "xmlfile", label: "Definition", help: "The output of virsh dumpxml, in a file that every node has.", fault: pathFault,
        when: ({ v, offers }) => v.name && !offerOf(offers.guests, v.name) }, PREFERRED],
    build: (c, draft) => addService(c, draft, "vm", { xmlfile: c.v.xmlfile }),
  },
  container: {
    title: "Container", about: "An image under Podman, with an address and storage if it needs them.", needs: ["images", "networks", "storage"],
    questions: [nameQuestion("app"),
      { name: "image", label: "Image", other: "Another image…", help: "Every node needs it. The cluster pulls none.",
        choices: ({ offers }) => offers.images.map((offer) => choiceOf(offer)),
        advice: (value, { offers }) => !offerOf(everywhere(offers.images), value) && `Run on each node first: podman pull ${value}` },
      { ...ADDRESS, optional: true },
      { name: "port", label: "Port", help: "The container's port, which clients reach on that address.", when: ({ v }) => v.address,
        fallback: () => "80", fault: portFault },
      OPTIONAL_STORAGE, MOUNTPOINT,
      { name: "inside", label: "Folder in the container", help: "The storage appears here.", when: ({ v }) => v.storage, fault: pathFault },
      PREFERRED],
    build: buildContainer,
  },
  unit: {
    title: "Any systemd unit", about: "A program that has a unit, with an address and storage if it needs them.",
    needs: ["units", "networks", "storage"],
    questions: [
      { name: "unit", label: "Unit", other: "Another unit…", help: "It runs on one node at a time.",
        choices: ({ offers, root }) =>
          offers.units.filter(({ id }) => !OWN_UNITS.test(id) && !used(root, "rm systemd", "unit").includes(id)).map((offer) => choiceOf(offer)),
        fault: (value, { offers }) => runningFault(offerOf(offers.units, value), `systemctl stop ${value}`),
        advice: (value, { offers }) => adviceOn(offerOf(offers.units, value), `systemctl disable --now ${value}`) },
      { ...nameQuestion("app"), fallback: ({ v, root }) => unique(v.unit.replace(/[.@].*/, "") || "app", used(root, "rm [name]", "name")) },
      { ...ADDRESS, optional: true }, OPTIONAL_STORAGE, MOUNTPOINT, PREFERRED],
    build: (c, draft) => addServer(c, draft, ["systemd", { name: c.v.name, unit: c.v.unit }]),
  },
  balancer: {
    title: "Load balancer", about: "One address in front of several servers, which it checks.", needs: ["networks"],
    questions: [nameQuestion("balancer"), { ...ADDRESS, fault: routerAddressFault, advice: linkAdvice },
      { name: "port", label: "Port", help: "TCP; the same on the real servers.", fallback: () => "80", fault: portFault },
      { name: "servers", label: "Real servers", help: "Their addresses, with blanks between.",
        fault: (value) => wordsOf(value).filter((word) => !bitsOf(word) || word.includes("/")).map((word) => `${word} is no IP address.`)[0] },
      { name: "network", label: "Forwarding", choices: () => [["nat", "NAT"], ["direct", "Direct routing"]],
        help: ({ v }) => (v.network === "nat" ? "Answers return through the router. Each node needs IP forwarding switched on."
          : "The real servers answer clients directly. Run lvs_realserver on each, so that it accepts the address."),
        fallback: ({ v, offers }) => (v.address && v.servers &&
          networkOf(offers.networks, v.address) === networkOf(offers.networks, wordsOf(v.servers)[0] || "") ? "direct" : "nat") },
      { name: "gateway", label: "Gateway of the real servers", when: ({ v }) => v.network === "nat", fault: routerAddressFault,
        help: "A free address in their network. It moves with the router, and must be their default route." },
      { name: "check", label: "Check", help: "A server that fails it gets no requests.",
        choices: () => [["http", "GET / succeeds"], ["connect", "The port is open"]], fallback: ({ v }) => (v.port === "80" ? "http" : "connect") },
      { name: "scheduler", label: "Distribution", help: "Counting connections needs the kernel module ip_vs.", rare: true, fallback: () => "wrr",
        choices: () => [["wrr", "In turn"], ["wlc", "Fewest connections"], ["sh", "By the client's address"]] },
      PREFERRED],
    build: buildBalancer, test: { label: "Review", run: testBalancer },
  },
  fencing: {
    title: "Fencing", about: "A device that cuts off a failed node. It is tested before it is saved.", needs: ["fence-agents"],
    questions: [
      { name: "node", label: "Node", choices: ({ root }) => used(root, "clusternode", "name").map((node) => [node, node]),
        fallback: ({ root }) => [...root.querySelectorAll("clusternode")].find((node) => !node.querySelector("method"))?.getAttribute("name") || "",
        help: ({ v, root }) => (nodeElement(root, v.node)?.querySelector("method") ? "The new method is tried after those that it has."
          : "Without fencing, its services wait for an administrator when it fails.") },
      { name: "device", label: "Device", help: "For other kinds, add a fence device in Configuration.", fallback: () => "fence_ipmilan",
        choices: ({ offers, root }) => [
          ...Object.entries(FENCE_AGENTS).map(([agent, { title }]) => /** @type {[string, string]} */ (
            [agent, offerOf(everywhere(offers["fence-agents"]), agent) ? title : `${title} (needs fence-agents)`])),
          ...shareableDevices(root).map((name) => /** @type {[string, string]} */ ([`use:${name}`, `${name}, which is configured`]))] },
      { name: "ipaddr", label: "Address of the device", help: "A name or an address that the other nodes reach.",
        when: (c) => !["ipaddr", "ip"].some((key) => knownDevice(c)?.hasAttribute(key)) },
      { name: "login", label: "User", help: "An account that may switch the power.", when: agentAsks("login") },
      { name: "passwd", label: "Password", help: "It is stored in cluster.conf, and never shown.", when: agentAsks("passwd"), secret: true },
      { name: "community", label: "SNMP community", help: "One that may write.", when: agentAsks("community"), secret: true },
      { name: "port", label: "Outlet or guest", help: "The one that belongs to this node.", when: agentAsks("port") },
      { name: "port", label: "Outlet or guest", help: "The one that belongs to this node. Empty for a BMC.", when: knownDevice, optional: true },
      { name: "tls", label: "Certificate", help: "Most BMCs have a self-signed one.", when: agentAsks("tls"), fallback: () => "ssl_secure",
        choices: () => [["ssl_secure", "Verify it"], ["ssl_insecure", "Accept any"]] },
      { name: "cipher", label: "Cipher suite", help: "Try 3 or 17 if the BMC refuses the session.", when: agentAsks("cipher"), optional: true,
        rare: true }],
    build: buildFencing, test: { label: "Test the device", run: testFencing },
  },
};
