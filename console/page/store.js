// SPDX-License-Identifier: GPL-2.0-or-later
// What the page knows: the login, the live state, and the answers to its other questions.
import { call, readStream } from "./api.js";

const RETRY_MS = 1000;
const ROLES = ["viewer", "operator", "admin"];

export const store = {
  /** @type {import("./types.js").Session | null} */
  session: null,
  /** @type {import("./types.js").State | null} */
  state: null,
  /** The stream is lost, so the state is old. */
  stale: false,
  /** The server's time at its last sign of life. */
  heard: 0,
};

let clockOffset = 0;
let drawPending = false;
/** @type {AbortController | null} */
let stream = null;
/** @type {Map<string, {data?: any, error?: string, stamp?: unknown, busy?: boolean, shown?: boolean}>} */
const answers = new Map();

/** The server's time in seconds. The browser's clock may differ from it. */
export const now = () => Date.now() / 1000 + clockOffset;

export function redraw() {
  if (drawPending) return;
  drawPending = true;
  requestAnimationFrame(() => {
    drawPending = false;
    dispatchEvent(new Event("draw"));
  });
}

/**
 * Why the user cannot do now what needs ROLE, or "".
 * @param {string} role
 */
export function refusal(role) {
  if (ROLES.indexOf(store.session?.role || "") < ROLES.indexOf(role)) return `This needs the role ${role}.`;
  return store.stale ? "The connection to the node is lost." : "";
}

/**
 * The last answer to GET PATH. Asks again when STAMP has changed, and redraws when the answer comes.
 * @param {string} path @param {unknown} [stamp]
 */
export function query(path, stamp = 0) {
  const entry = answers.get(path) || {};
  answers.set(path, entry);
  entry.shown = true;
  if (!entry.busy && entry.stamp !== stamp && !store.stale) {
    Object.assign(entry, { busy: true, stamp });
    call(path)
      .then((data) => ({ data, error: undefined }), (error) => ({ data: undefined, error: error.message }))
      .then((result) => {
        Object.assign(entry, result, { busy: false });
        redraw();
      });
  }
  return store.stale && !entry.data ? { data: undefined, error: "This is not known: the connection to the node is lost." } : entry;
}

/**
 * The last answer to GET PATH, without asking.
 * @param {string} path
 */
export const peek = (path) => answers.get(path)?.data;

/** Before a draw. An answer that the last one did not show is dropped: it would come back later as if it were current. */
export function dropUnshown() {
  for (const [path, entry] of answers) {
    if (!entry.shown) answers.delete(path);
    entry.shown = false;
  }
}

/** Every query() asks again at its next use. */
export function refresh() {
  for (const entry of answers.values()) entry.stamp = undefined;
  redraw();
}

/** @param {import("./types.js").State | null} state */
function receive(state) {
  if (state) {
    // The first state of a stream may have been built a while ago, so only the later ones are sure to tell the time.
    clockOffset = Math.max(store.state ? clockOffset : -Infinity, state.time - Date.now() / 1000);
    if (store.stale) refresh();
    Object.assign(store, { state, stale: false });
    dispatchEvent(new Event("state"));
  }
  store.heard = now();
  redraw();
}

/** Follows the stream while somebody is logged in and the tab is visible: browsers allow six connections a host. */
export async function follow() {
  stream?.abort();
  stream = null;
  if (!store.session) {
    answers.clear();
    Object.assign(store, { state: null, stale: false });
    return;
  }
  await listen();
}

export const isListening = () => stream !== null;

/** Opens the stream. It needs the token, but not the answer that names the session. */
export async function listen() {
  if (document.hidden) return;
  if (store.state && now() - store.heard > 10) store.stale = true;
  const mine = new AbortController();
  stream = mine;
  // Whatever ends the stream, the result is the same: the state is marked as old, and the page tries again.
  await readStream(mine, receive).catch(() => undefined);
  if (stream !== mine) return;
  store.stale = true;
  redraw();
  setTimeout(() => stream === mine && follow(), RETRY_MS);
}
