// SPDX-License-Identifier: GPL-2.0-or-later
// The assistant for a replicated PostgreSQL. Unlike the others, it also prepares the nodes and names the first primary.
import { call } from "./api.js";
import { ADDRESS, addService, addressFault, addressOf, choiceOf, nameQuestion, offerOf, sectionOf, unique, used } from "./assistant_parts.js";
import { bitsOf, networkOf } from "./assistant_offers.js";
import { copiesOf } from "./model.js";
import { peerError } from "./peers.js";

/** @typedef {import("./assistant_tasks.js").Context} Context @typedef {import("./assistant_tasks.js").Task} Task */

const START_TRIES = 120;
/** @type {Record<string, string>} */
const CONTENTS = { data: "holds data", new: "has no tables yet", none: "has no database" };
/** @type {Record<string, string>} */
const MODES = {
  sync: "A failover loses no commit. Without a standby, the primary goes on alone.",
  strict: "A failover loses no commit. Without a standby, commits wait.",
  async: "Commits never wait for a standby. A failover may lose the latest ones.",
};

/** @param {string} config the path of a postgresql.conf */
const clusterOf = (config) => config.split("/").slice(3, 5).join("/");
/** @param {Context} c */
const freeDatabases = ({ offers, root }) =>
  offers.databases.filter(({ type, id }) => type === "postgresql" && !used(root, "rm [config_file]", "config_file").includes(id));
/** @param {Context} c */
const candidates = ({ v, offers }) => offerOf(offers.databases, v.config)?.copies || [];
/** @param {Context} c */
const standbysOf = (c) => candidates(c).filter(({ node }) => node !== c.v.primary && (!c.v.standby || node === c.v.standby));
/** @param {Context} c */
const nodesOf = (c) => [c.v.primary, ...standbysOf(c).map(({ node }) => node)];
/** @param {Record<string, any>[]} copies */
const withData = (copies) => copies.filter(({ content }) => content === "data").map(({ node }) => node);

/** @param {string} _ @param {Context} c */
function databaseFault(_, c) {
  const copies = candidates(c);
  const [old, mounted] = [copies.find(({ content }) => !content), copies.find((copy) => copy.is_mountpoint)];
  const rival = c.offers.databases.find(({ id, port }) => port === copies[0]?.port && used(c.root, "rm [config_file]", "config_file").includes(id));
  return copies.length < 2 && `A second node needs it. Run there: pg_createcluster ${clusterOf(c.v.config).replace("/", " ")}` ||
    old && `The console of ${old.node} is of an earlier release. Upgrade it first.` ||
    mounted && `${mounted.data} on ${mounted.node} is a mount point. Mount that disk one folder higher.` ||
    rival && `A service runs ${clusterOf(rival.id)} on port ${rival.port}. Set another port in postgresql.conf on all nodes.` ||
    new Set(copies.map(({ port }) => port)).size > 1 &&
      `Set one port in postgresql.conf on all nodes: ${copies.map(({ node, port }) => `${node} has ${port}`).join(", ")}.`;
}

/** @type {Task["build"]} */
function build(c, draft) {
  const { v, root } = c;
  const domain = unique(v.name, used(root, "failoverdomain", "name"));
  // A node that was not prepared, such as one that is added later, must get no copy.
  draft.build(sectionOf(draft, "failoverdomains", sectionOf(draft, "rm")), ["failoverdomain", { name: domain, restricted: "1" },
    ...nodesOf(c).map((name) => ["failoverdomainnode", { name }])]);
  const service = addService(c, draft, "service", { domain, replication: v.mode },
    ["postgresql", { name: v.name, config_file: v.config }, ...addressOf(c)]);
  const reader = { ...c, v: { name: unique(`${v.name}-read`, used(root, "rm [name]", "name")), address: v.reader } };
  if (v.reader) addService(reader, draft, "service", { standby_of: v.name }, ...addressOf(reader));
  return service;
}

/** @param {Context} c @param {string} node @param {object} more */
const prepare = (c, node, more) => call("postgres/prepare", { on: node, cluster: clusterOf(c.v.config), ...more,
  role: node === c.v.primary ? "primary" : "standby", peers: nodesOf(c).filter((other) => other !== node) })
  .catch(({ message }) => Promise.reject(new Error(`${node}: ${peerError(message)}`
    .replace("with --empty-unlogged", "under Back, More settings"))));

/** @param {Context} c */
async function nameFirstPrimary({ v }) {
  const service = `service:${v.name}`;
  const request = { action: "promote", service, node: v.primary, confirm: v.primary };
  for (let tries = 0; tries < START_TRIES; tries++) {
    const copy = copiesOf(await call("state"), service).find(({ instance }) => instance?.node === v.primary);
    if (copy?.replica?.role === "primary") return;
    if (copy?.replica?.role === "standby" || copy?.state_name === "failed") break;
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
  const { ok, output, effect } = await call("action", { ...request, once: crypto.randomUUID() });
  if (!ok) throw new Error(`${output}${effect}`);
}

/** @type {NonNullable<Task["steps"]>} */
function steps(c, save) {
  // Only the nodes need it, so nobody is asked for one.
  const password = crypto.randomUUID();
  const { primary } = c.v;
  return [
    { text: `On ${primary}, add an account for replication, and stop PostgreSQL. Its clients are cut off until the last step.`,
      undo: `The database is down now. To give up instead, run on ${primary}: pg_ctlcluster ${clusterOf(c.v.config).replace("/", " ")} start. ` +
        `It starts at boot again once ${c.v.config.replace(/[^/]*$/, "start.conf")} says auto.`,
      run: () => prepare(c, primary, { password, empty_unlogged: Boolean(c.v.unlogged) }) },
    ...standbysOf(c).map(({ node, data }) => ({ run: () => prepare(c, node, { password }),
      text: `On ${node}, stop PostgreSQL, and rename its data folder to ${data}.kept-TIME. Nothing is deleted.` })),
    save,
    { text: `Make ${primary} the primary. Each standby then copies its data.`, run: () => nameFirstPrimary(c) }];
}

/** @type {Task} */
export const REPLICATED = {
  title: "Replicated database", about: "PostgreSQL with a copy on each node. It needs no shared storage.", needs: ["networks", "databases"],
  questions: [nameQuestion("db"),
    { name: "config", label: "Database", fault: databaseFault,
      help: (c) => (freeDatabases(c).length ? "As pg_lsclusters lists it. The nodes must reach each other on its port."
        : "No node has an unused one. On each node, install PostgreSQL, or run pg_createcluster. Then look again."),
      choices: (c) => freeDatabases(c).map((offer) => choiceOf(offer, `PostgreSQL ${clusterOf(offer.id)}`)),
      fallback: (c) => freeDatabases(c).length === 1 && freeDatabases(c)[0].id },
    { name: "primary", label: "First primary", help: "Its data is copied to the other nodes.", when: ({ v }) => v.config,
      choices: (c) => candidates(c).map(({ node, content }) => [node, `${node}, which ${CONTENTS[content] || "is not known"}`]),
      fallback: (c) => withData(candidates(c)).length < 2 &&
        (withData(candidates(c))[0] || candidates(c).find((copy) => copy.content === "new")?.node),
      fault: (value, c) => candidates(c).some(({ node, content }) => node === value && content === "none") &&
        "Choose a node that has the database." },
    { name: "standby", label: "Standby", help: "Each standby keeps a whole copy.", none: "All other nodes", optional: true,
      when: (c) => c.v.primary && candidates(c).length > 2,
      choices: (c) => candidates(c).filter(({ node }) => node !== c.v.primary).map(({ node }) => [node, `Only ${node}`]) },
    { name: "replaced", label: "Data that goes out of service", when: (c) => c.v.primary && withData(standbysOf(c)).length,
      help: (c) => `A standby's own data is set aside, and clients no longer see it. Type ${withData(standbysOf(c)).join(" ")} to confirm.`,
      fault: (value, c) => value !== withData(standbysOf(c)).join(" ") && "Type it as shown, or choose another primary." },
    ADDRESS,
    { name: "mode", label: "Replication", help: ({ v }) => MODES[v.mode], fallback: () => "sync",
      choices: () => [["sync", "Synchronous"], ["strict", "Strictly synchronous"], ["async", "Asynchronous"]] },
    { name: "unlogged", label: "Unlogged tables", help: "They are not replicated, and each start of the service empties them.", rare: true,
      optional: true, none: "Refuse a database that has some", choices: () => [["empty", "Accept that they are emptied"]] },
    { name: "reader", label: "Address for readers", help: "It follows a standby that is in sync.", optional: true, rare: true,
      fault: (value, c) => addressFault(value, c) || bitsOf(value) === bitsOf(c.v.address) && "It must differ from the address for clients." }],
  build, steps, resolved: /is new, and does not start: .*(name the first primary|standby_of=)/,
  test: { label: "Review", run: (c) => Promise.all(nodesOf(c).map((node) => prepare(c, node, { dry_run: true }))).then(() => "") },
  next: (c) => [
    [`Clients connect to ${c.v.address.replace(/\/.*/, "")}, port ${candidates(c)[0].port}.`],
    [`Admit them in ${c.v.config.replace(/[^/]*$/, "pg_hba.conf")} on ${nodesOf(c).join(" and ")}, since that file is not replicated. For example:`,
      `host all all ${networkOf(c.offers.networks, c.v.address).id} scram-sha-256`],
    ["Then run on each of these nodes:", `pg_ctlcluster ${clusterOf(c.v.config).replace("/", " ")} reload`]],
};
