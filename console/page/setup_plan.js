// SPDX-License-Identifier: GPL-2.0-or-later
// What the assistant was told, and the steps that carry it out. Nothing is drawn here.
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

/** @param {string} name @returns {Machine} */
export const machine = (name) =>
  ({ name, code: "", device: "", agent: "fence_ipmilan", ipaddr: "", login: "", passwd: "", options: "", port: "", said: {} });

/** @param {Machine} node */
const described = ({ name, device, agent, ipaddr, login, passwd, options, port }) =>
  (device ? { name, fence: { device, port } } : { name, options, fence: { agent, ipaddr, login, passwd, port } });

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
    const { xml } = await call("setup/step", { step: "describe", name: this.name, machines: this.machines.map(described) });
    return { xml, findings: await call("setup/step", { step: "validate", xml }) };
  }

  async describeNode() {
    const change = new Draft(await call("config"));
    const machines = this.machines.map(described);
    const { xml, changed } = await call("setup/step", { step: "describe", xml: change.text, machines });
    if (!changed) return {};
    change.setText(xml);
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
