// SPDX-License-Identifier: GPL-2.0-or-later
// The JSON of the server, as far as the page reads it. For the type checker; no browser loads this file.

/**
 * @typedef {"ok" | "off" | "busy" | "warn" | "bad"} Tone
 * @typedef {Node | string | number | false | null | undefined | unknown[]} Child
 * @typedef {{user: string, role: "viewer" | "operator" | "admin", node: string, version: string}} Session
 * @typedef {{name: string, state_name: string, frozen: boolean, partial: boolean, owner: string, last_owner: string,
 *   last_transition: number, why: string, waits_for: string, remedy: string, decision?: string,
 *   failures_in_a_row?: number, instance?: {spare: boolean, of: string, node: string},
 *   replica?: {of: string, role: string, in_sync: boolean, why: string, lag_bytes?: number},
 *   actions?: Step[]}} Service
 * @typedef {{name: string, online: boolean, rgmanager: boolean, drained: boolean}} ClusterNode
 * @typedef {{name: string, id: number, member: boolean, votes: number, config_version: number | null, addresses: string[]}} Member
 * @typedef {{name: string, state: string, why: string, remedy: string, since_us: number}} Victim
 * @typedef {{node: string, method: number, name: string, result: string, why: string}} MethodCheck
 * @typedef {{by: string, time: number, methods: MethodCheck[]}} FenceCheck
 * @typedef {{cluster_name: string, config_version: number, expected_votes: number, total_votes: number, quorum: number,
 *   quorate: boolean}} Quorum
 * @typedef {{name: string, address: string, state: string, mode: string, weight: number, weight_now: number,
 *   connections?: number, open?: number, last_check?: {ok: boolean, why: string}}} RealServer
 * @typedef {{name: string, service: string, scheduler: string, servers: RealServer[]}} VirtualServer
 * @typedef {{name: string, state: string, now_ms: number, network: string, director: string,
 *   addresses: {address: string}[], reload_error?: string, virtuals: VirtualServer[]}} Router
 * @typedef {{nodeid: number, link: number, up: boolean}} Link
 * @typedef {{name: string, console: "up" | "silent" | "absent", version: string | null, daemons: Record<string, string> | null,
 *   links: Link[] | null, routers: Router[] | null, errors: Record<string, string>}} Peer
 * @typedef {{kind: string, severity: string, title: string, cause: string, remedy: string, since?: number,
 *   about: Record<string, string>, actions?: Step[], key?: string, caused_by?: string}} Judged
 * @typedef {{verb: string, arguments: string[]}} Step
 * @typedef {{service: string, to: string | null, why: string, expected: boolean, proven?: boolean}} Fate
 * @typedef {{node: string, survives: string, summary: string, services: Fate[] | null}} Survival
 * @typedef {{node: string, time: number, errors: Record<string, string>, daemons: Record<string, string>,
 *   quorum: Quorum | null, members: Member[] | null, routers: Router[] | null,
 *   cluster: {cluster: string, nodes: ClusterNode[], services?: Service[], fence_check?: FenceCheck, maintenance?: string} | null,
 *   pulse: Record<string, string> & {failover_services?: Record<string, string>[]} | null,
 *   links?: Link[] | null, peers?: Peer[], failover: Move | null,
 *   problems?: Judged[], survival?: Survival[],
 *   fence: {victims: Victim[], check?: FenceCheck} | null,
 *   locks: {spaces: Record<string, any>[]} | null, exports: {exports: Record<string, any>[]} | null}} State
 * @typedef {{stage: string, node: string, why: string, after_ms: number}} Stage
 * @typedef {{service: string, from: string, to: string, state: string, time: number, stages: Stage[], silent_ms?: number}} Move
 * @typedef {{line: number, severity: string, message: string, element?: string, attribute?: string}} Finding
 * @typedef {{kind: string, path: string, where?: string, was?: string, is?: string, effect: string, who: string}} Change
 * @typedef {{changes: Change[], services: string[], daemons: string[], cluster_restart: boolean,
 *   rehearsed?: boolean, outcome?: {topic: string, level: string, text: string, service?: string, action?: string,
 *     actions?: Step[]}[],
 *   quorum?: {quorate: boolean, depends_on: string[], text: string} | null}} Difference
 */
export {};
