// The console's entry point: login, navigation, and the life of a page. The fragment of the URL
// (`#/tasks/tsk_...`) names the page. Browsers do not send fragments, and no URL ever contains a key.

import { forget, forgetRequests, get, hasKey, health, isFinal, logOut, onRefused } from "./api.js";
import { h, put } from "./dom.js";
import { updateTimes, when } from "./format.js";
import { liveFacts, TICK } from "./live.js";
import { show as audit } from "./pages/audit.js";
import { show as circuit } from "./pages/circuit.js";
import { show as login } from "./pages/login.js";
import { show as overview } from "./pages/overview.js";
import { show as plugin } from "./pages/plugin.js";
import { show as plugins } from "./pages/plugins.js";
import { show as receipts } from "./pages/receipts.js";
import { show as task } from "./pages/task.js";
import { show as tasks } from "./pages/tasks.js";
import { show as tenant } from "./pages/tenant.js";
import { show as tenants } from "./pages/tenants.js";
import { one as webhook, show as webhooks } from "./pages/webhooks.js";
import { show as workers } from "./pages/workers.js";
import { badge, button, dismiss, heading, healthChecks, problemBox, say, section } from "./ui.js";

const ADMIN = ["admin"];
// The pause before a page that could not be read is tried again, in milliseconds.
const RETRY = 3_000;

// All pages. `name` is the first part of the path, `below` pages have an id after it, `listed` ones are in
// the navigation, and `roles` limits which users see a page.
const PAGES = [
  { name: "", title: "Overview", show: overview, listed: true },
  { name: "plugins", title: "Plugins", show: plugins, listed: true },
  { name: "plugins", title: "Plugin", show: plugin, below: true },
  { name: "circuits", title: "Circuit", show: circuit, below: true },
  { name: "tasks", title: "Tasks", show: tasks, listed: true },
  { name: "tasks", title: "Task", show: task, below: true },
  { name: "workers", title: "Cluster", show: workers, listed: true },
  { name: "receipts", title: "Receipts", show: receipts, listed: true },
  { name: "webhooks", title: "Webhooks", show: webhooks, listed: true },
  { name: "webhooks", title: "Webhook", show: webhook, below: true },
  { name: "tenants", title: "Tenants", show: tenants, listed: true, roles: ADMIN },
  { name: "tenants", title: "Tenant", show: tenant, below: true, roles: ADMIN },
  { name: "audit", title: "Audit trail", show: audit, listed: true, roles: ["admin", "auditor"] },
];

const main = document.getElementById("main");
let me;
// The values in the forms of circuits, and the credential of their user. They are private, so they stay in memory.
const drafts = new Map();
let writer;
let ending = new AbortController();

// The path and the query in the URL's fragment.
const place = () => {
  const [path, query] = location.hash.replace(/^#\/?/, "").split("?");
  const parts = path.split("/").filter(Boolean).map((part) => {
    try { return decodeURIComponent(part); } catch { return part; }
  });
  return { parts, query: new URLSearchParams(query ?? "") };
};

const pageOf = ({ parts }) => PAGES.find((page) =>
  page.name === (parts[0] ?? "") && Boolean(page.below) === parts.length > 1);

const showNav = (current) => {
  const seen = PAGES.filter((page) => page.listed && (!page.roles || page.roles.includes(me?.role)));
  put(document.getElementById("nav"), h("ul", {}, seen.map((page) => h("li", {},
    h("a", { href: `#/${page.name}`, "aria-current": page.name === current?.name ? "page" : undefined }, page.title)))));
  put(document.getElementById("who"),
    me && [h("span", { class: "name", title: me.credential }, me.tenant), badge(me.role)], button("Log out", leave, "small", { id: "log-out" }));
};

// What each page gets: its path and query, the logged-in user, and `watch` for facts that change.
const contextOf = (at, signal, watch) => ({
  me,
  drafts,
  signal,
  watch,
  parts: at.parts.slice(1),
  query: at.query,
  tenant: me.tenant,
  may: (...roles) => roles.includes(me.role),
  go: (path) => { location.hash = `#/${path}`; },
  title: (text) => { document.title = `${text} · Aureole`; },
});

// Shows why a page could not be read. If the node is at fault, it also shows the node's health, and tries again.
const failed = async (problem, signal) => {
  const mayPass = problem.body && !isFinal(problem);
  const state = mayPass && await health(signal).catch(() => undefined);
  if (signal.aborted) return;
  put(main, heading("This page cannot be shown"), problemBox(problem),
    mayPass && h("p", { class: "quiet" }, "The page appears as soon as the node can answer."),
    state && section("This node", h("p", { class: "quiet" }, "Read ", when(new Date().toISOString()), "."), healthChecks(state)));
  if (mayPass) setTimeout(() => signal.aborted || showPage("retry"), RETRY);
};

const contentOf = async (page, at, signal) => {
  if (!page) return [heading("Page not found"), h("p", {}, h("a", { href: "#/" }, "Go to the overview"))];
  if (page.roles && !page.roles.includes(me.role)) return [heading(page.title), h("p", {}, `This page is for: ${page.roles.join(", ")}.`)];
  const live = liveFacts(signal);
  return [live.elements, await page.show(contextOf(at, signal, live.watch))];
};

// Shows the current page. `cause` is "start", "link" or "retry". Only a link moves the focus to the title.
const showPage = async (cause) => {
  ending.abort();
  ending = new AbortController();
  const { signal } = ending;
  dismiss();
  if (!hasKey()) return showLogin();
  const at = place();
  const page = pageOf(at);
  const title = page?.title ?? "Not found";
  document.title = `${title} · Aureole`;
  if (cause !== "retry") {
    showNav(page);
    put(main, me && heading(title), h("p", { class: "quiet" }, "Loading …"));
  }
  try {
    if (!me) {
      know(await get("me", signal));
      showNav(page);
    }
    const made = await contentOf(page, at, signal);
    if (signal.aborted) return undefined;
    put(main, ...made);
    say(`${title} shown`);
  } catch (problem) {
    await failed(problem, signal);
  }
  if (signal.aborted || cause !== "link") return undefined;
  window.scrollTo(0, 0);
  return main.querySelector("h1")?.focus({ preventScroll: true });
};

const showLogin = (problem) => {
  dismiss();
  put(document.getElementById("nav"));
  put(document.getElementById("who"));
  document.title = "Log in · Aureole";
  put(main, login((found) => {
    know(found);
    showPage("link");
  }, problem));
  main.querySelector("input")?.focus();
};

const discardDrafts = () => {
  for (const draft of drafts.values()) draft.discard();
  drafts.clear();
  forgetRequests();
};

// `found` is the answer of GET /api/v1/me. A user whose token has expired gets the drafts back after a new login.
const know = (found) => {
  me = found;
  if (writer !== me.credential) discardDrafts();
  writer = me.credential;
};

const leave = () => {
  logOut();
  discardDrafts();
  me = undefined;
  ending.abort();
  if (location.hash !== "" && location.hash !== "#/") location.hash = "#/";
  else showLogin();
};

onRefused((problem) => {
  // The login form shows its own refusal.
  if (main.querySelector(".login")) return;
  forget();
  if (problem.code === "console.logout") discardDrafts();
  me = undefined;
  ending.abort();
  showLogin(problem);
});

window.addEventListener("hashchange", () => showPage("link"));
document.getElementById("skip").addEventListener("click", (event) => {
  // The fragment selects the page, so the link must not change it. Move the focus directly.
  event.preventDefault();
  main.focus();
});

setInterval(updateTimes, TICK);
showPage("start");
