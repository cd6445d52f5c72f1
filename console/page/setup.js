// SPDX-License-Identifier: GPL-2.0-or-later
// The assistant: #/setup/new sets up a first cluster, #/setup/add adds a node, and #/setup/join consents to either.
import { review } from "./config_review.js";
import { codeField, consentCard } from "./consent.js";
import { h, valueOf } from "./dom.js";
import { count } from "./format.js";
import { nodesOf } from "./model.js";
import { findingTable } from "./settings.js";
import { machine, Plan } from "./setup_plan.js";
import { query, redraw, store } from "./store.js";
import { badge, button, field, heading, loaded, notice, section, table } from "./widgets.js";

/** @typedef {import("./types.js").State} State @typedef {import("./setup_plan.js").Machine} Machine */

const STAGES = ["Nodes", "Review", "Check", "Start"];
const MOST_NODES = 16;
const JOIN_WARNING = "Whoever enters the code in another node's console can make this machine a node of that cluster, and " +
  "so run programs on it as root. Enter it only in the assistant of a console that you trust.";

/** @type {Map<string, Plan>} by user and kind: a plan outlasts the end of a session, for the same user */
const plans = new Map();

/** @param {Record<string, any>} owner @param {string} name @param {string} label @param {string} [help] @param {object} [more] */
const input = (owner, name, label, help, more) => field(label, h("input", { name, value: owner[name], spellcheck: "false",
  autocomplete: "off", ...more, oninput: (/** @type {Event} */ event) => {
    owner[name] = valueOf(event);
    redraw();
  } }), help);

/** @param {State} state @param {Machine} node */
function deviceChoice(state, node) {
  const file = new DOMParser().parseFromString(query("config", state.quorum?.config_version).data?.xml || "<none/>", "application/xml");
  return field("Fence device", h("select", { name: "device", value: node.device, onchange: (/** @type {Event} */ event) => {
    node.device = valueOf(event);
    redraw();
  } }, new Option("A new one", ""), [...file.querySelectorAll("fencedevice")].map((e) => new Option(e.getAttribute("name") || ""))));
}

/** @param {State} state @param {Plan} plan @param {Machine} node @param {number} i */
function machineCard(state, plan, node, i) {
  const local = plan.first && i === 0;
  const remove = () => {
    plan.machines.splice(i, 1);
    redraw();
  };
  return h("div.card.form", { "data-key": `node${i + 1}` },
    h("div.heading", null, h("h2", null, local ? "This machine" : `Node ${node.name || (plan.first ? i + 1 : "to add")}`),
      !local && plan.machines.length > 2 && button("Remove", remove)),
    !local && codeField(node, "Run \"hawser join\" on that machine, or choose \"Join a cluster\" in its console."),
    h("div.fields", null,
      input(node, "name", "Node name", "Every node must resolve it."),
      !plan.first && deviceChoice(state, node),
      !node.device && [
        input(node, "agent", "Fence agent", "It cuts the node off when it fails."),
        input(node, "ipaddr", "Address of the device", "Of the BMC or the power switch."),
        input(node, "login", "Login"),
        input(node, "passwd", "Password", "", { type: "password", autocomplete: "new-password" }),
        input(node, "options", "Further parameters", "KEY=VALUE, separated by blanks.")],
      input(node, "port", "Outlet or virtual machine", "Empty for a BMC.")));
}

/** @param {State} state @param {Plan} plan */
function describe(state, plan) {
  const { machines, first } = plan;
  const more = () => {
    machines.push({ ...machines[0], name: "", ipaddr: "", port: "", said: {} });
    redraw();
  };
  const off = first && !plan.name && "The cluster needs a name." || machines.some(({ name }) => !name) && "Each node needs a name." ||
    machines.some(({ code }, i) => !code && !(first && i === 0)) && "Each other node needs its code.";
  return [
    first && h("div.card.form", null, h("div.fields", null, input(plan, "name", "Cluster name", "It cannot be changed while the cluster runs."))),
    machines.map((node, i) => machineCard(state, plan, node, i)),
    footer(plan, first && button("Add another node", more, { off: machines.length >= MOST_NODES && "Add further nodes later." }),
      next(plan, "Review", () => plan.review(), off)),
  ];
}

/** @param {Plan} plan @param {string} label @param {() => void} go @param {string | false} [off] */
const next = (plan, label, go, off) => button(label, go, { kind: "primary", role: "admin", off: plan.busy && "A step is under way." || off });

/** @param {Plan} plan */
const back = (plan) => button("Back", () => plan.advance("Nodes", () => Promise.resolve()));

/** @param {Plan} plan @param {import("./types.js").Child[]} buttons */
const footer = (plan, ...buttons) => [
  plan.warning && notice("warn", h("p.lines", null, plan.warning)),
  plan.error && notice("bad", plan.error),
  h("div.buttons.end", null, plan.busy && badge({ tone: "busy", word: "Working" }), buttons)];

/** @param {Plan} plan */
function preview(plan) {
  const { xml, findings, change } = plan.result;
  const valid = change ? change.check.data?.findings.valid : findings?.valid !== false;
  return [
    notice("ok", `${plan.machines.map(({ name }) => name).join(", ")}: in no cluster, and ready to join. Nothing is written yet.`),
    findings?.findings.filter(({ severity }) => severity !== "note")
      .map(({ severity, message }) => notice(severity === "error" ? "bad" : "warn", message)),
    xml && section("cluster.conf", h("pre", null, xml.replace(/ passwd="[^"]*"/g, ' passwd="***"'))),
    change && review(change),
    !xml && !change && h("p", null, "cluster.conf has this node already, and stays as it is."),
    h("p.dim", null, "Each new node gets cluster.conf and the cluster's key straight from this one, and then checks itself."),
    footer(plan, back(plan), next(plan, "Write and check", () => plan.write(), !valid && "The configuration has errors, or is not checked yet.")),
  ];
}

/** @param {Plan} plan */
function checks(plan) {
  /** @type {(node: Machine) => Record<string, string>[]} */
  const all = (node) => node.said.data?.findings || [];
  const faults = plan.machines.flatMap(all).filter(({ verdict }) => verdict === "fault").length;
  const begun = plan.machines.some((node) => node.said.data?.step === "start");
  const accept = () => {
    plan.despiteFaults = !plan.despiteFaults;
    redraw();
  };
  return [
    !begun && notice(faults ? "bad" : "ok", faults ? `The check found ${count(faults, "fault")}.` : "The check found no fault.",
      faults > 0 && !plan.first && [" The fence device is now in ", h("a", { href: "#/configuration" }, "Configuration"), "."]),
    plan.machines.filter((node) => all(node).length).map((node) => {
      const findings = all(node).filter(({ verdict }) => verdict !== "ok");
      return section(node.name, findings.length > 0 && findingTable({ findings }),
        h("small", null, `${count(all(node).length - findings.length, "check")} passed.`));
    }),
    plan.first && h("p.dim", null, "Start enables hawser.target on each node. A node that has not joined after a minute is fenced."),
    footer(plan,
      faults > 0 && h("label.line", null, h("input", { type: "checkbox", checked: plan.despiteFaults, onchange: accept }), "Start despite faults"),
      !begun && [back(plan), button("Check again", () => plan.write(), { role: "admin" })],
      next(plan, "Start", () => plan.start(), faults > 0 && !plan.despiteFaults && "The check found faults.")),
  ];
}

/** @param {State} state @param {Plan} plan @param {() => void} finish */
function arrival(state, plan, finish) {
  const known = nodesOf(state);
  const joined = (/** @type {Machine} */ node) => state.cluster?.services && known.find(({ name }) => name === node.name)?.status.tone === "ok";
  const done = state.quorum?.quorate && plan.machines.every(joined);
  return [
    done ? notice("ok", h("b", null, plan.first ? `The cluster ${plan.name} runs. ` : `${plan.machines[0].name} has joined. `),
      "Before production, prove each fence device with ", h("code", null, "fence_tool drill NODE"), ".")
      : notice("busy", "The nodes start. If one does not arrive, ", h("code", null, "systemctl status hawser-start"), " there says why."),
    table(["Node", "State"], plan.machines.map((node) => ({ key: node.name,
      cells: [h("b.name", null, node.name), badge(joined(node) ? { tone: "ok", word: "member" } : { tone: "busy", word: "starting" })] }))),
    h("div.buttons.end", null, button(done ? "Finish" : "Close", finish, { kind: done ? "primary" : undefined })),
  ];
}

/** @param {State} state @param {string} kind @param {string} host */
function assistant(state, kind, host) {
  const key = `${store.session?.user}/${kind}`;
  const plan = plans.get(key) || new Plan(kind === "new" ? [machine(host), machine("")] : [machine("")]);
  plans.set(key, plan);
  const finish = () => {
    plans.delete(key);
    location.hash = "#/overview";
  };
  const stages = { Nodes: () => describe(state, plan), Review: () => preview(plan), Check: () => checks(plan),
    Start: () => arrival(state, plan, finish) };
  return [h("ol.progress", null, STAGES.map((stage) => h("li", { "aria-current": stage === plan.stage && "step" }, stage))),
    h("div.stack", { "data-key": plan.stage }, stages[plan.stage]())];
}

/** @param {State} state @param {string} kind */
export function view(state, kind) {
  if (kind === "add") {
    return [heading("Add a node"), state.quorum ? assistant(state, kind, "") : notice("bad", `${state.node} does not see a cluster.`)];
  }
  return [heading(kind === "join" ? "Join a cluster" : "Set up a cluster"), loaded(query("setup", state.daemons.ccsd), ({ node, obstacle }) => {
    if (kind !== "join" && (!obstacle || plans.has(`${store.session?.user}/new`))) return assistant(state, "new", node);
    if (state.quorum) return notice("ok", `${state.node} is a node of the cluster ${state.quorum.cluster_name}.`);
    return obstacle ? notice("warn", obstacle) : consentCard("join", JOIN_WARNING);
  })];
}
