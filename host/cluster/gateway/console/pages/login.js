// The login: tries the key on the node, and keeps it in this tab if the node accepts it.

import { forget, get, keep, Problem } from "../api.js";
import { h } from "../dom.js";
import { doing, field, heading, problemBox } from "../ui.js";

// Other characters cannot be sent in a header, and no key or token has them.
const check = (text) => {
  const at = text.search(/[^!-~]/);
  if (at < 0) return text;
  throw new Problem({
    code: "console.key",
    title: "this is not a key",
    detail: `Character ${at + 1} is invalid: keys have only Latin letters, digits and signs. Copy the key again.`,
  });
};

export const show = (enter, problem) => {
  const key = h("input", { type: "password", id: "key", autocomplete: "off", spellcheck: "false", required: true, placeholder: "aur_…" });
  const told = h("div", {}, problem && problemBox(problem));
  const go = h("button", { type: "submit", class: "main" }, "Log in");
  // Browsers count HTTPS and this machine as secure. The form is not sent while a required box is empty.
  const exception = !isSecureContext && h("div", { class: "field" }, h("label", { class: "flag" }, h("input", { type: "checkbox", required: true }),
    " Send the key without TLS. This page is not served over HTTPS, so the network can read the key."));
  const form = h("form", { class: "login" },
    heading("Log in"),
    h("p", {}, "Use an API key, or a token of your identity provider. It is stored only in this tab and deleted when you close it."),
    field("Key", key), exception, told, h("div", { class: "buttons" }, go),
    h("p", { class: "quiet" }, "An administrator creates keys with ", h("code", {}, "aureole admin key new"),
      ". At its start, ", h("code", {}, "aureole dev"), " prints where it stores the first one."));
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    const me = await doing(go, told, async () => {
      keep(check(key.value.trim()));
      try {
        return await get("me");
      } catch (refusal) {
        forget();
        throw refusal;
      }
    });
    if (me) enter(me);
    else key.select();
  });
  return form;
};
