// SPDX-License-Identifier: GPL-2.0-or-later
// What the assistant was told, the cluster.conf that follows from it, and the steps that carry it out. Nothing is drawn here.
import { call } from "./api.js";
import { Draft } from "./config_draft.js";
import { redraw } from "./store.js";

/**
 * @typedef {object} Machine
 * @property {string} name
 * @property {string} code its consent; "" for the serving node
 * @property {string} device a fence device that cluster.conf has already; "": a new one, of agent to options
 * @property {string} agent
 * @property {string} ipaddr
 * @property {string} login
 * @property {string} passwd
 * @property {string} options KEY=VALUE, separated by blanks
 * @property {string} port
 * @property {{data?: any, error?: string}} said its answer to the last step
 */

// All nodes start within this time, or are fenced.
const JOIN_DELAY_S = 60;
const EMPTY = `<?xml version="1.0"?>
<cluster name="" config_version="1">
  <fence_daemon post_join_delay="${JOIN_DELAY_S}"/>
  <clusternodes/>
  <fencedevices/>
  <rm persistent_states="1"/>
</cluster>
`;

/** @param {string} name @returns {Machine} */
export const machine = (name) =>
  ({ name, code: "", device: "", agent: "fence_ipmilan", ipaddr: "", login: "", passwd: "", options: "lanplus=1", port: "", said: {} });

/** @param {Draft} draft @param {Element} parent @param {string} tag @param {Record<string, string>} [attributes] */
function add(draft, parent, tag, attributes = {}) {
  const element = draft.append(parent, tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value) element.setAttribute(name, value);
  }
  return element;
}

/** @param {Machine} node */
const optionsOf = ({ name, options }) => Object.fromEntries(options.split(" ").filter(Boolean).map((word) => {
  const [, key, value] = word.match(/^([a-z_][\w-]*)=(.+)$/i) || [];
  if (!key) throw new Error(`${name}: write each further parameter as KEY=VALUE.`);
  if (/passw/.test(key) && !/(script|file)$/.test(key)) throw new Error(`${name}: the password has a field of its own.`);
  return [key, value];
}));

/** @param {Draft} draft @param {Element} element the <clusternode> @param {Machine} node */
function addFencing(draft, element, node) {
  const { agent, ipaddr, login, passwd, port } = node;
  const root = element.ownerDocument.documentElement;
  const name = node.device || `power-${node.name}`;
  if (!node.device && !agent) return;
  if (!node.device) {
    add(draft, root.querySelector("fencedevices") || add(draft, root, "fencedevices"), "fencedevice",
      { name, agent, ipaddr, login, passwd, ...optionsOf(node) });
  }
  add(draft, add(draft, element.querySelector("fence") || add(draft, element, "fence"), "method", { name: "power" }), "device", { name, port });
}

/** @param {Element} root */
const nodeElements = (root) => [...root.querySelectorAll("clusternodes > clusternode")];

/** @param {Draft} draft @param {string} name @param {string} value */
function setFenceDefault(draft, name, value) {
  const root = /** @type {Element} */ (draft.root);
  const daemon = root.querySelector(":scope > fence_daemon") || draft.append(root, "fence_daemon");
  if (!daemon.hasAttribute(name)) daemon.setAttribute(name, value);
}

/**
 * A single node would lose quorum when a second one is added, and the two would survive no loss.
 * @param {Draft} draft
 */
function makePair(draft) {
  const root = /** @type {Element} */ (draft.root);
  if (nodeElements(root).length !== 2 || root.querySelector("quorumd, qdevice, cman[auto_tie_breaker]")) return;
  const cman = root.querySelector(":scope > cman") || draft.append(root, "cman");
  cman.setAttribute("two_node", "1");
  cman.setAttribute("expected_votes", "1");
  // A node that boots alone then never fences a peer that may be serving.
  setFenceDefault(draft, "two_node_boot_wait", "-1");
}

export class Plan {
  /** @param {Machine[]} machines */
  constructor(machines) {
    this.machines = machines;
    this.name = "";
    /** @type {"Nodes" | "Review" | "Check" | "Start"} */
    this.stage = "Nodes";
    this.busy = false;
    this.error = "";
    /** Where the version with the new node is not in force. */
    this.warning = "";
    this.despiteFaults = false;
    /**
     * A first cluster: the text, and the findings about it. A further node: the change, unless cluster.conf has the node.
     * @type {{xml?: string, findings?: {valid: boolean, findings: import("./types.js").Finding[]}, change?: Draft}}
     */
    this.result = {};
  }

  get first() {
    return this.machines.length > 1;
  }

  /** @param {Plan["stage"]} stage where the assistant stands once WORK has succeeded @param {() => Promise<unknown>} work */
  async advance(stage, work) {
    if (this.busy) return;
    Object.assign(this, { busy: true, error: "" });
    redraw();
    await work().then(() => (this.stage = stage), (error) => (this.error = error.message));
    this.busy = false;
    redraw();
  }

  /**
   * Waits for all answers, and then fails with every refusal.
   * @param {string} step @param {Machine[]} machines
   */
  async onEach(step, machines = this.machines) {
    await Promise.all(machines.map(async (node) => {
      node.said = await call("setup/step", { step, ...node.code && { node: node.name, code: node.code } })
        .then((data) => ({ data: { ...data, step } }), (error) => ({ error: error.message }));
    }));
    const errors = machines.map((node) => node.said.error).filter(Boolean);
    if (errors.length) throw new Error(errors.join(" "));
  }

  async describeCluster() {
    const draft = new Draft({ version: 0, xml: EMPTY });
    const root = /** @type {Element} */ (draft.root);
    root.setAttribute("name", this.name);
    this.machines.forEach((node, i) =>
      addFencing(draft, add(draft, root.children[1], "clusternode", { name: node.name, nodeid: `${i + 1}` }), node));
    makePair(draft);
    const xml = draft.serialize();
    return { xml, findings: await call("setup/step", { step: "validate", xml }) };
  }

  async describeNode() {
    const [node] = this.machines;
    const change = new Draft(await call("config"));
    const find = () => nodeElements(/** @type {Element} */ (change.root)).find((e) => e.getAttribute("name") === node.name);
    if (find()) return {};
    const nodeid = `${Math.max(...nodeElements(/** @type {Element} */ (change.root)).map((e) => Number(e.getAttribute("nodeid")))) + 1}`;
    change.setText((await call("setup/step", { step: "addnode", xml: change.text, node: node.name, nodeid })).xml);
    addFencing(change, /** @type {Element} */ (find()), node);
    makePair(change);
    setFenceDefault(change, "post_join_delay", String(JOIN_DELAY_S));
    change.commit();
    return { change };
  }

  /** Changes nothing. */
  review() {
    return this.advance("Review", async () => {
      await this.onEach("probe");
      this.result = await (this.first ? this.describeCluster() : this.describeNode());
    });
  }

  write() {
    return this.advance("Check", async () => {
      const { xml, change } = this.result;
      if (xml) await call("setup/step", { step: "create", xml });
      if (change) this.warning = (await call("config/apply", { xml: change.text, base_version: change.base })).warning || "";
      this.result.change = undefined;
      this.despiteFaults = false;
      await this.onEach("send", this.machines.filter((node) => node.code));
      await this.onEach("check");
    });
  }

  /** None starts unless all can: those that start fence the others. A second try leaves out those that have started. */
  start() {
    return this.advance("Start", async () => {
      const waiting = this.machines.filter((node) => node.said.data?.step !== "start");
      await this.onEach("probe", waiting.map((node) => ({ ...node })));
      await this.onEach("start", waiting);
      this.result = {};
      for (const node of this.machines) node.passwd = "";
    });
  }
}
