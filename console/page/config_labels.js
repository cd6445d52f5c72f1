// SPDX-License-Identifier: GPL-2.0-or-later
// What people call the attributes of cluster.conf. One that is not listed takes its label from its name, and its help from the schema.
import { capital } from "./format.js";

/** @typedef {{unit?: string, fallback?: string, flag?: boolean, choices?: Record<string, string>}} More */

const SECONDS = { unit: "seconds" };
const OFF = { flag: true, fallback: "0" };
const ON = { flag: true, fallback: "1" };
const STRICTNESS = { fallback: "hard", choices: { hard: "Always", soft: "Only at a start" } };

/**
 * By "ELEMENT/ATTRIBUTE", else by the attribute alone: label, help, more.
 * @type {Record<string, [string, string, More?]>}
 */
const LABELS = {
  name: ["Name", "Other parts of the configuration refer to it by this name."],
  ref: ["Shared resource", "It is defined once, under Shared resources."],
  domain: ["Where it runs", "A failover domain lists nodes and their order.", { fallback: "any node" }],
  autostart: ["Start by itself", "Otherwise it stays disabled until somebody enables it.", ON],
  recovery: ["After a failure", "What follows when a check of one of its resources fails.", { fallback: "restart", choices: {
    restart: "Restart in place", relocate: "Move to another node", "restart-disable": "Restart, then disable", disable: "Disable",
    manual: "Wait for an operator" } }],
  on_stop_failure: ["If it cannot stop", "It may still hold its disks, so it cannot simply start elsewhere.",
    { fallback: "block", choices: { block: "Wait for an operator", fence: "Fence its node" } }],
  exclusive: ["Exclusive rank", "Above 0 it has a node to itself. A lower rank displaces a higher one."],
  depend: ["Starts after", "Services that must run first, such as service:db."],
  depend_mode: ["Needs those services", "\"Always\" stops it when they stop.", STRICTNESS],
  with: ["Runs together with", "Services on whose node it runs."],
  with_mode: ["Together", "Whether that is a rule or a preference.", STRICTNESS],
  apart: ["Runs apart from", "Services with which it shares no node."],
  apart_mode: ["Apart", "Whether that is a rule or a preference.", STRICTNESS],
  instances: ["Instances", "\"all\", or the most nodes on which it runs at once."],
  replication: ["Replication", "Each node keeps a copy. The assistant for a replicated database prepares them.", { fallback: "none",
    choices: { sync: "Synchronous", strict: "Strictly synchronous", async: "Asynchronous" } }],
  max_lag: ["Largest lag", "With asynchronous replication, a standby that lacks more does not take over.", { unit: "bytes" }],
  standby_of: ["Runs at a standby of", "A replicated service, such as db."],
  max_restarts: ["Restarts before it moves", "0 means no limit."],
  restart_expire_time: ["Forget a restart after", "0 means never.", SECONDS],
  "service/priority": ["Start order", "Services with a lower number start first, and keep their node when room is short."],
  "vm/priority": ["Start order", "Guests with a lower number start first, and keep their node when room is short."],
  demand: ["Demand", "What it needs of a node's capacity, such as cpu=2 memory=4096."],
  capacity: ["Capacity", "What the node has for services with a demand, such as cpu=8 memory=16384."],
  fabric: ["Cuts only a path", "The device closes a network or a path to storage. A fencing never opens it again.", OFF],
  __on_failure: ["If its check fails", "Fencing needs another node that can take over.", { fallback: "recover", choices: {
    recover: "Recover the service", fence: "Fence its node" } }],
  nfslock: ["Keep NFS locks", "NFS clients reclaim their locks after a move.", OFF],
  nfs_client_cache: ["Keep the NFS client list", "For clients that must not mount again after a move.", OFF],
  guard: ["Guard with a cluster lock", "It takes a lock before it starts. This needs dlmd.", OFF],
  __independent_subtree: ["If only this part fails", "Whether the rest of the service goes on.", { fallback: "0", choices: {
    0: "Recover the whole service", 1: "Restart this part", 2: "Go on without it" } }],
  __enforce_timeouts: ["Enforce time limits", "An action that passes its time limit counts as failed.", OFF],
  __failure_expire_time: ["Forget a failure after", "", SECONDS],
  __restart_expire_time: ["Forget a restart after", "", SECONDS],
  "ip/address": ["Address", "Clients reach the service here. Such as 192.0.2.10/24."],
  monitor_link: ["Watch the link", "The service fails when its network cable does.", ON],
  prefer_interface: ["Network device", "By default, the device whose network holds the address."],
  sleeptime: ["Pause after removal", "", SECONDS],
  link_grace: ["Wait for a lost link", "Seconds; 4 by default."],
  duplicate_wait: ["Look for a duplicate", ""],
  disable_rdisc: ["No router discovery", "", OFF],
  "ip/family": ["Address family", "", { fallback: "auto", choices: { auto: "By the address", inet: "IPv4", inet6: "IPv6" } }],
  device: ["Device", "A path, UUID=… or LABEL=… that is the same on every node."],
  mountpoint: ["Mount point", "The folder in which the file system appears."],
  fstype: ["Type", "Such as ext4 or xfs.", { fallback: "detected" }],
  fsid: ["NFS file system number", "It must differ for each export."],
  "fs/options": ["Mount options", "Separated by commas, as for mount."],
  force_unmount: ["End its users at a stop", "Otherwise an open file makes the stop fail.", OFF],
  force_fsck: ["Check before each mount", "This can make a failover take much longer.", OFF],
  self_fence: ["Reboot if it cannot stop", "The node resets itself, so that another one can take over.", OFF],
  quick_status: ["Quick checks", "Checks neither read nor write.", OFF],
  vg_name: ["Volume group", "It is active on one node at a time."],
  lv_name: ["Logical volume", "Empty for the whole group."],
  "script/file": ["Script", "It is called with start, stop and status. Every node needs it."],
  "lvs/file": ["File", "The lvs.cf of a router that is not described in cluster.conf."],
  config_file: ["Configuration file", "On shared storage, or the same on every node."],
  httpd: ["Program", "The path of the server."],
  startup_wait: ["Time to start", "Allow for recovery after a crash.", SECONDS],
  shutdown_wait: ["Time to stop", "What is left after this time is killed.", SECONDS],
  postmaster_user: ["Account", "The server runs as this user."],
  "systemd/unit": ["Unit", "It must not be enabled: the cluster starts it."],
  "nfsclient/target": ["Clients", "A host or a network, such as 192.0.2.0/24."],
  "nfsclient/path": ["Exported folder", "By default, the mount point."],
  "ocf/type": ["Agent", "A name from /usr/lib/ocf/resource.d."],
  run_opts: ["Options of the container", "As for podman run."],
  xmlfile: ["Definition", "The guest's XML file.", { fallback: "/etc/libvirt/qemu/NAME.xml" }],
  "vm/migrate": ["Migration", "Whether the guest runs while its memory is copied.",
    { fallback: "live", choices: { live: "Live", pause: "Paused" } }],
  no_kill: ["Never power it off", "The stop fails if the guest does not shut down in time.", OFF],
  "action/interval": ["Interval", "Between two checks.", SECONDS],
  "action/timeout": ["Time limit", "", SECONDS],
  votes: ["Votes", "The node's weight for quorum, from 0 to 255."],
  "altname/name": ["Name or address", "Of this node on the second network."],
  agent: ["Agent", "The program that operates the device."],
  ipaddr: ["Address of the device", "Of the BMC, the power switch or the host."],
  login: ["User", "The account on the device."],
  passwd: ["Password", "It is stored in cluster.conf, and never shown."],
  passwd_script: ["Password script", "A program that prints the password. Every node needs it."],
  "device/port": ["Outlet or guest", "Which one of the device belongs to this node. Empty for a BMC."],
  "device/action": ["Action", "What the device does to the node.", { fallback: "reboot" }],
  lanplus: ["IPMI 2.0", "Every current BMC needs it."],
  cipher: ["Cipher suite", ""],
  power_wait: ["Pause after switching", "", SECONDS],
  power_timeout: ["Time to switch", "", SECONDS],
  login_timeout: ["Time to log in", "", SECONDS],
  agent_timeout: ["Time limit of the agent", "", SECONDS],
  delay: ["Delay", "In a pair, the node whose device waits survives a split.", SECONDS],
};
/**
 * Today's names of fence parameters, and the earlier ones under which they are listed.
 * @type {Record<string, string>}
 */
const ALIASES = { ip: "ipaddr", username: "login", password: "passwd", password_script: "passwd_script", plug: "port" };

/** @param {string} tag @param {string} name @returns {{label: string, help: string} & More} */
export function labelOf(tag, name) {
  const listed = Object.keys(ALIASES).includes(name) ? ALIASES[name] : name;
  const key = [`${tag}/${listed}`, listed].find((one) => Object.keys(LABELS).includes(one));
  const [label, help, more] = key ? LABELS[key] : [capital(name.replace(/_+/g, " ").trim()), "", {}];
  return { label, help, ...more };
}
