// SPDX-License-Identifier: GPL-2.0-or-later
// The report: each node writes its own archive with cman_tool report, and the page joins them into one.
import { call } from "./api.js";
import { h, valueOf } from "./dom.js";
import { bytes, date } from "./format.js";
import { consolesOf, peerError } from "./peers.js";
import { now, redraw, store } from "./store.js";
import { badge, button, field, notice, segments, table } from "./widgets.js";

/** @typedef {{node: string, on: string, error: string, received: number, done: boolean}} Part */

const BLOCK = 512;
const POLL_MS = 500;
const SPANS = { 3600: "Last hour", 86400: "Last day", 604800: "Last week", other: "Other" };

/** @type {Record<string, string>} */
const form = { span: "86400", since: "", until: "" };
/** @type {{parts: Part[], session?: unknown, busy?: boolean, url?: string, file?: string, error?: string}} */
let run = { parts: [] };

/** @param {BlobPart[]} pieces @param {"CompressionStream" | "DecompressionStream"} codec */
const gzip = (pieces, codec) => new Response(new Blob(pieces).stream().pipeThrough(new (/** @type {any} */ (window)[codec])("gzip")));

/**
 * A tar archive ends with blocks of zeros. No file of a report holds a zero byte.
 * @param {Uint8Array} tar
 */
function withoutEnd(tar) {
  let end = tar.length;
  while (end && !tar[end - 1]) end--;
  return tar.subarray(0, Math.ceil(end / BLOCK) * BLOCK);
}

/** @param {Part} part @param {{since: number, until: number}} span */
async function fetchPart(part, span) {
  const { id } = await call("report", { ...span, on: part.on });
  const chunks = [];
  for (let size = Infinity; part.received < size; redraw()) {
    const answer = await call(`report/part?id=${id}&offset=${part.received}&on=${encodeURIComponent(part.on)}`);
    if (answer.ready) {
      chunks.push(Uint8Array.from(atob(answer.data), (letter) => letter.charCodeAt(0)));
      part.received += chunks[chunks.length - 1].length;
      size = answer.bytes;
    } else await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  const tar = withoutEnd(new Uint8Array(await gzip(chunks, "DecompressionStream").arrayBuffer()));
  part.done = true;
  return tar;
}

function chosenSpan() {
  if (form.span === "other") return { since: Date.parse(form.since) / 1000, until: Date.parse(form.until) / 1000 + 59 };
  return { since: Math.floor(now()) - Number(form.span), until: Math.ceil(now()) + 1 };
}

/** @param {Part[]} parts */
async function joinParts(parts) {
  const span = chosenSpan();
  const tars = await Promise.all(parts.filter(({ error }) => !error).map((part) => fetchPart(part, span).catch(({ message }) => {
    part.error = peerError(message);
    return "";
  })));
  if (!parts.some(({ done }) => done)) throw new Error("No node has sent its part, so there is no report.");
  const archive = await gzip([...tars, new Uint8Array(2 * BLOCK)], "CompressionStream").blob();
  const stamp = date(now()).replace(/[-:]/g, "").replace(" ", "-");
  return { url: URL.createObjectURL(archive), file: `hawser-report-${stamp}${parts.every(({ done }) => done) ? "" : "-incomplete"}.tar.gz` };
}

/** @param {import("./types.js").State} state */
async function collect(state) {
  if (run.busy) return;
  if (run.url) URL.revokeObjectURL(run.url);
  run = { session: store.session, busy: true,
    parts: consolesOf(state).map(({ node, on, absent }) => ({ node, on, error: absent, received: 0, done: false })) };
  redraw();
  Object.assign(run, await joinParts(run.parts).catch(({ message }) => ({ error: message })), { busy: false });
  redraw();
}

/** @param {Part} part */
const partRow = ({ node, error, received, done }) => ({ key: node, cells: [h("b.name", null, node),
  badge(error && { tone: "bad", word: "missing" } || done && { tone: "ok", word: "collected" } || { tone: "busy", word: "collecting" }),
  error || received > 0 && bytes(received)] });

function outcome() {
  const missing = run.parts.filter(({ error }) => error).map(({ node }) => node).join(", ");
  return [run.error && notice("bad", run.error),
    run.url && notice(missing ? "warn" : "ok", h("a", { href: run.url, download: run.file }, h("b", null, "Download"), ` ${run.file}`),
      missing && h("p", null, `It lacks ${missing}. Run `, h("code", null, "cman_tool report --local"), " there.")),
    table(["Node", "State", "Details"], run.parts.map(partRow))];
}

/** @param {import("./types.js").State} state */
export function reportTab(state) {
  const set = (/** @type {Record<string, string>} */ change) => {
    Object.assign(form, change);
    redraw();
  };
  const minute = (/** @type {number} */ time) => date(time).slice(0, -3).replace(" ", "T");
  const timeField = (/** @type {string} */ name, /** @type {string} */ label) => field(label,
    h("input", { name, type: "datetime-local", value: form[name], oninput: (/** @type {Event} */ event) => set({ [name]: valueOf(event) }) }));
  const { since, until } = chosenSpan();
  return h("div.stack.narrow", null,
    h("div.card.form", null, h("h2", null, "One archive for a bug report, or for support"),
      h("p.dim", null, "It holds the configuration, state, history and logs of all nodes. Secrets are masked; names and addresses are not."),
      segments("Span", SPANS, form.span, (span) => set({ span, since: minute(now() - 3600), until: minute(now()) })),
      form.span === "other" && h("div.fields", null, timeField("since", "From"), timeField("until", "To")),
      h("div.buttons", null, button("Collect", () => collect(state), { kind: "primary", role: "admin",
        off: run.busy && "The report is being collected." || !(since <= until) && "Give both times, the earlier one first." }))),
    run.session === store.session && outcome());
}
