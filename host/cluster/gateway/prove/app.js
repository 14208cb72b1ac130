// Shows the view that the address names. Leaving a view stops its work.
// @ts-check

import { forget, hasKey, onRefused } from "../console/api.js";
import { put } from "../console/dom.js";
import { show as login } from "../console/pages/login.js";
import { problemBox } from "../console/ui.js";
import { pluginView } from "./plugin.js";
import { voteView } from "./vote.js";

let leaving = new AbortController();

/** @type {(place: string, query: URLSearchParams, left: AbortSignal) => Promise<unknown>} */
const view = async (place, query, left) => {
  if (place === "#/vote") return voteView(query, left);
  if (!hasKey() && (place === "#/login" || query.has("circuit"))) return login(draw);
  return pluginView(query, left);
};

async function draw() {
  leaving.abort();
  leaving = new AbortController();
  const { signal } = leaving;
  const [place, query] = location.hash.split("?");
  for (const link of document.querySelectorAll("nav a")) {
    link.ariaCurrent = link.getAttribute("href") === (place === "#/vote" ? place : "#/") ? "page" : null;
  }
  const content = await view(place, new URLSearchParams(query), signal).catch((problem) => (problem.status === 401 ? login(draw, problem) : problemBox(problem)));
  if (signal.aborted) return;
  put(document.querySelector("main"), content);
  document.querySelector("h1")?.focus();
}

onRefused(forget);
addEventListener("hashchange", draw);
draw();
