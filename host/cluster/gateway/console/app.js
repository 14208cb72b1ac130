// The console's entry point: login, navigation, and the life of a page. The fragment of the URL
// (`#/tasks/tsk_...`) names the page. Browsers do not send fragments, and no URL ever contains a key.

import { forget, get, hasKey, onRefused } from "./api.js";
import { h, put } from "./dom.js";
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
import { badge, button, dismiss, heading, problemBox, say } from "./ui.js";

const ADMIN = ["admin"];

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
// The values in the forms of circuits. They are private, so they stay in memory and go with the login.
const drafts = new Map();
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
  const seen = PAGES.filter((page) => page.listed && (!page.roles || page.roles.includes(me.role)));
  put(document.getElementById("nav"), h("ul", {}, seen.map((page) => h("li", {},
    h("a", { href: `#/${page.name}`, "aria-current": page.name === current?.name ? "page" : undefined }, page.title)))));
  put(document.getElementById("who"),
    h("span", { class: "name", title: me.credential }, me.tenant), badge(me.role), button("Log out", leave, "small", { id: "log-out" }));
};

// What each page gets: its path and query, the logged-in user, and a timer that stops with the page.
const contextOf = (at, signal) => ({
  me,
  drafts,
  signal,
  parts: at.parts.slice(1),
  query: at.query,
  may: (...roles) => roles.includes(me.role),
  go: (path) => { location.hash = `#/${path}`; },
  title: (text) => { document.title = `${text} · Aureole`; },
  // Runs `act` now and then periodically. It pauses while the window is hidden or text is selected, so that
  // a redraw does not destroy the selection. `failed` shows errors.
  every: (millis, act, failed = () => {}) => {
    const run = async () => {
      try {
        if (!document.hidden && getSelection().isCollapsed) await act();
      } catch (problem) {
        if (!signal.aborted) failed(problem);
      }
      if (!signal.aborted) setTimeout(run, millis);
    };
    return run();
  },
});

const failed = (problem) => put(main, heading("This page cannot be shown"), problemBox(problem));

// Shows the current page and moves the focus to its title. The first page of a tab leaves the focus at the
// top.
const showPage = async (isFirst) => {
  ending.abort();
  ending = new AbortController();
  const { signal } = ending;
  if (!me) return showLogin();
  const at = place();
  const page = pageOf(at);
  showNav(page);
  document.title = `${page?.title ?? "Not found"} · Aureole`;
  if (!page) return put(main, heading("Page not found"), h("p", {}, h("a", { href: "#/" }, "Go to the overview")));
  if (page.roles && !page.roles.includes(me.role))
    return put(main, heading(page.title), h("p", {}, `This page is for: ${page.roles.join(", ")}.`));
  put(main, heading(page.title), h("p", { class: "quiet" }, "Loading …"));
  try {
    const made = await page.show(contextOf(at, signal));
    if (signal.aborted) return undefined;
    put(main, made);
  } catch (problem) {
    if (signal.aborted) return undefined;
    failed(problem);
  }
  window.scrollTo(0, 0);
  if (!isFirst) main.querySelector("h1")?.focus({ preventScroll: true });
  return say(`${page.title} shown`);
};

const showLogin = (problem) => {
  dismiss();
  drafts.clear();
  put(document.getElementById("nav"));
  put(document.getElementById("who"));
  document.title = "Log in · Aureole";
  put(main, login(enter, problem));
  main.querySelector("input")?.focus();
};

// After a successful login: `found` is the answer of GET /api/v1/me.
const enter = (found, isFirst = false) => {
  me = found;
  showPage(isFirst);
};

const leave = () => {
  forget();
  me = undefined;
  ending.abort();
  if (location.hash !== "" && location.hash !== "#/") location.hash = "#/";
  else showLogin();
};

onRefused((problem) => {
  if (!me) return;
  forget();
  me = undefined;
  ending.abort();
  showLogin(problem);
});

window.addEventListener("hashchange", () => showPage(false));
document.getElementById("skip").addEventListener("click", (event) => {
  // The fragment selects the page, so the link must not change it. Move the focus directly.
  event.preventDefault();
  main.focus();
});

const start = async () => {
  if (!hasKey()) return showLogin();
  try {
    return enter(await get("me"), true);
  } catch (problem) {
    if (problem.status !== 401) return failed(problem);
    forget();
    return showLogin(problem);
  }
};

start();
