// SPDX-License-Identifier: GPL-2.0-or-later
// The login form, and the begin and end of a session.
import { call, hasToken, setToken } from "./api.js";
import { h } from "./dom.js";
import { follow, isListening, listen, redraw, store } from "./store.js";
import { field, notice } from "./widgets.js";

let message = "";
let busy = false;
/** @type {{id: string, prompt: string, hidden: boolean, message: string} | undefined} what PAM asks after the password */
let question;

/** @param {import("./types.js").Session | null} session @param {string} [why] */
function setSession(session, why = "") {
  store.session = session;
  message = why;
  if (!session) document.querySelector("dialog")?.close();
  follow();
  redraw();
}

/** Takes up the session of an earlier visit. */
export async function resume() {
  addEventListener("session-ended", () => store.session && setSession(null, "The session has ended. Log in again."));
  if (!hasToken()) return;
  listen();
  await call("session").then((session) => {
    store.session = session;
    if (!isListening()) follow();
  }, (error) => setSession(null, error.status === 401 ? "" : error.message));
}

export async function logout() {
  const why = await call("logout", {}).then(() => "", (error) => `The node did not confirm the logout. ${error.message}`);
  setToken(null);
  // A reload also drops the draft and whatever else the user has seen.
  if (why) setSession(null, why);
  else location.reload();
}

/** @param {Event} event */
async function submit(event) {
  event.preventDefault();
  if (busy) return;
  const form = new FormData(/** @type {HTMLFormElement} */ (event.target));
  busy = true;
  redraw();
  try {
    const { token, ...session } = await call("login", question ? { question: question.id, answer: form.get("answer") }
      : { user: form.get("user"), password: form.get("password"), interactive: true });
    question = undefined;
    setToken(token);
    setSession(session);
  } catch (error) {
    const refusal = /** @type {import("./api.js").ApiError} */ (error);
    question = refusal.body?.question;
    setSession(null, question ? "" : refusal.message);
    // A browser honours autofocus only once for a page.
    if (question) requestAnimationFrame(() => document.getElementsByName("answer")[0]?.focus());
  }
  busy = false;
}

const accountFields = () => [
  h("p.dim", null, "Use your account on this node."),
  field("User", h("input", { name: "user", autocomplete: "username", autocapitalize: "none", required: true, autofocus: true,
    "data-free": true })),
  field("Password", h("input", { name: "password", type: "password", autocomplete: "current-password", required: true,
    "data-free": true })),
];

const questionFields = () => question && [
  h("p.dim", null, question.message || "This node asks for more."),
  field(question.prompt.replace(/:\s*$/, ""), h("input", { name: "answer", type: question.hidden ? "password" : "text",
    autocomplete: "off", autocapitalize: "none", "data-free": true }), undefined, question.id),
];

export const loginView = () => h("main.login", { "data-key": "login" }, h("form.card", { method: "post", onsubmit: submit },
  h("img", { src: "icon.svg", alt: "", width: 40, height: 40 }),
  h("h1", null, "Log in to Hawser"),
  questionFields() || accountFields(),
  message && notice("bad", message),
  h("button.primary", { type: "submit" }, busy ? "Logging in" : "Log in")));
