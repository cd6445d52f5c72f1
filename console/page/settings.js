// SPDX-License-Identifier: GPL-2.0-or-later
// Settings: how this node's console is set up, and the check of the node.
import { h } from "./dom.js";
import { age } from "./format.js";
import { query, redraw, refresh, store } from "./store.js";
import { badge, button, empty, facts, heading, loaded, section, table } from "./widgets.js";

/** @type {Record<string, import("./types.js").Tone>} worst first */
const TONES = { fault: "bad", warning: "warn", unknown: "off", ok: "ok" };

let checked = false;

function check() {
  if (checked) refresh();
  checked = true;
  redraw();
}

// The check talks to the fence devices, so it runs only on request.
addEventListener("hashchange", () => (checked = false), { capture: true });

/** @param {string} verdict */
const rank = (verdict) => Object.keys(TONES).indexOf(verdict);

/** @param {{findings: Record<string, string>[]}} result */
export const findingTable = ({ findings }) => table(["Result", "Part", "Finding"],
  [...findings].sort((a, b) => rank(a.verdict) - rank(b.verdict)).map(({ verdict, part, text, remedy }) =>
    ({ key: text, cells: [badge({ tone: TONES[verdict] || "bad", word: verdict }), part, h("p", null, text, h("small", null, remedy))] })));

/** @param {import("./types.js").State} state */
export function view(state) {
  return [
    heading("Settings"),
    section(`Console of ${state.node}`, loaded(query("settings"), (settings) => h("div.card", null, facts([
      ["Version", store.session?.version],
      ["Logged in as", `${store.session?.user} (${store.session?.role})`],
      ["Listens on", h("code", null, `${settings.listen || "all addresses"} port ${settings.port}`)],
      ["Allowed clients", settings.allow.join(", ") || "all"],
      ["Certificate", h("code", null, settings.fingerprint)],
      ["Sessions end", `after ${age(settings.idle_timeout)} without use, or ${age(settings.session_timeout)} in all`],
    ]), h("small", null, `To change these, edit ${settings.file} and restart hawser-console.`)))),
    section("Other clusters", loaded(query("settings"), ({ clusters, file }) => (clusters.length
      ? h("div.card", null, facts(clusters.map((/** @type {Record<string, string>} */ { name, url }) => [name, h("a", { href: url }, url)])))
      : empty("To link to the console of another cluster, add ", h("code", null, "cluster = NAME https://NODE:3636/"), ` to ${file}.`)))),
    section("Check of this node",
      h("div.line", null, button("Run check", check, { role: "admin" }),
        h("span.dim", null, "Names, ports, keys, clocks and fence devices, as cman_tool check sees them.")),
      checked && loaded(query("check"), findingTable)),
  ];
}
