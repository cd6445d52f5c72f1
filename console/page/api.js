// SPDX-License-Identifier: GPL-2.0-or-later
// Calls to the server, and its stream of states.

const TOKEN = "hawser-token";
const READ_DEADLINE_MS = 20000;
// A start or stop may take minutes, and the answer comes at its end.
const WRITE_DEADLINE_MS = 900000;
// The server sends a line at least every 5 s.
const SILENCE_MS = 8000;

export class ApiError extends Error {
  /** @param {number} status 0 if no answer came @param {string} message @param {any} [body] the node's answer */
  constructor(status, message, body) {
    super(message);
    this.status = status;
    this.body = body;
  }
}

export const hasToken = () => localStorage.getItem(TOKEN) !== null;

/** @param {string | null} token */
export const setToken = (token) => (token ? localStorage.setItem(TOKEN, token) : localStorage.removeItem(TOKEN));

/** @param {string} path @param {AbortSignal} signal @param {object} [body] */
async function send(path, signal, body) {
  /** @type {Record<string, string>} */
  const headers = { "X-Hawser-Token": localStorage.getItem(TOKEN) || "" };
  if (body) headers["Content-Type"] = "application/json";
  let answer;
  try {
    answer = await fetch(`/api/${path}`, { method: body ? "POST" : "GET", headers, signal, body: JSON.stringify(body) });
  } catch {
    throw new ApiError(0, signal.aborted ? "No answer came in time." : "The node does not answer.");
  }
  if (answer.ok) return answer;
  if (answer.status === 401 && path !== "login") dispatchEvent(new Event("session-ended"));
  const said = await answer.json().catch(() => ({}));
  throw new ApiError(answer.status, said.error || `The node answered with HTTP status ${answer.status}.`, said);
}

/**
 * GET, or POST if there is a body.
 * @param {string} path
 * @param {object} [body]
 * @returns {Promise<any>}
 */
export async function call(path, body) {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), body ? WRITE_DEADLINE_MS : READ_DEADLINE_MS);
  try {
    return await (await send(path, abort.signal, body)).json();
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Reads the stream until it ends, falls silent or is aborted. The last two are errors.
 * @param {AbortController} abort @param {(state: any) => void} onLine gets null for a line that is only a sign of life
 */
export async function readStream(abort, onLine) {
  let timer = setTimeout(() => abort.abort(), SILENCE_MS);
  try {
    const body = /** @type {ReadableStream} */ ((await send("stream", abort.signal)).body);
    const reader = body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = "";
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      clearTimeout(timer);
      timer = setTimeout(() => abort.abort(), SILENCE_MS);
      const lines = (rest + part.value).split("\n");
      rest = lines.pop() || "";
      const newest = lines.filter((line) => line.trim()).pop();
      onLine(newest ? JSON.parse(newest) : null);
    }
  } finally {
    clearTimeout(timer);
    abort.abort();
  }
}
