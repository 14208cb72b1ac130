// The list of tasks. Its filter is part of the URL, so that it can be bookmarked.

import { get, isFinal, withQuery } from "../api.js";
import { h, put } from "../dom.js";
import { button, choice, field, heading, problemBox } from "../ui.js";
import { newest } from "./overview.js";

const REFRESH = 3_000;
const LIMIT = 50;
const STATES = [["", "any state"], ["queued"], ["running"], ["done"], ["failed"], ["cancelled"]];
const SPANS = [["", "any time"], ["3600", "last hour"], ["86400", "last day"], ["604800", "last week"]];
const NAMES = ["state", "plugin", "circuit", "code", "label", "since", "sort"];

// The API query for the user's filter.
const asked = (query, before) => {
  const since = Number(query.get("since"));
  return {
    state: query.get("state") ?? "",
    plugin: query.get("plugin") ?? "",
    circuit: query.get("circuit") ?? "",
    code: query.get("code") ?? "",
    label: query.get("label") ?? "",
    since: since > 0 ? new Date(Date.now() - since * 1000).toISOString() : "",
    sort: query.get("sort") ?? "",
    limit: LIMIT,
    before,
  };
};

const filter = (context) => {
  const { query } = context;
  const controls = {
    state: choice(STATES, query.get("state") ?? ""),
    plugin: h("input", { type: "search", value: query.get("plugin") ?? "", placeholder: "merkle@0.1.0", autocomplete: "off" }),
    circuit: h("input", { type: "search", value: query.get("circuit") ?? "", placeholder: "cir_…", autocomplete: "off" }),
    code: h("input", { type: "search", value: query.get("code") ?? "", placeholder: "task.deadline", autocomplete: "off" }),
    label: h("input", { type: "search", value: query.get("label") ?? "", placeholder: "order=7", autocomplete: "off" }),
    since: choice(SPANS, query.get("since") ?? ""),
    sort: choice([["", "newest first"], ["oldest", "oldest first"]], query.get("sort") ?? ""),
  };
  const form = h("form", { class: "filter", role: "search", "aria-label": "Filter tasks" },
    field("State", controls.state), field("Plugin", controls.plugin), field("Circuit", controls.circuit), field("Error code", controls.code),
    field("Label", controls.label), field("Submitted", controls.since), field("Order", controls.sort),
    h("div", { class: "buttons" }, h("button", { type: "submit", class: "main" }, "Show"), button("All", () => context.go("tasks"))));
  const apply = () => context.go(withQuery("tasks", Object.fromEntries(NAMES.map((name) => [name, controls[name].value.trim()]))));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    apply();
  });
  // Each arrow key changes a selection, so the keyboard applies the filter with its button.
  let isByKeyboard = false;
  form.addEventListener("keydown", () => { isByKeyboard = true; });
  form.addEventListener("pointerdown", () => { isByKeyboard = false; });
  for (const name of ["state", "since", "sort"]) controls[name].addEventListener("change", () => isByKeyboard || apply());
  return form;
};

export const show = async (context) => {
  const { query, signal } = context;
  const [list, more] = [h("div", {}), h("div", { class: "buttons" })];
  let pages = 1;
  const read = async () => {
    const tasks = [];
    let before;
    for (let page = 0; page < pages; page += 1) {
      const answer = await get(withQuery("tasks", asked(query, before)), signal);
      tasks.push(...answer.tasks);
      before = answer.next ?? undefined;
      if (!before) break;
    }
    return { tasks, hasMore: before !== undefined };
  };
  try {
    const watched = await context.watch(REFRESH, [list], read, ({ tasks, hasMore }) => {
      put(list, newest(tasks));
      put(more, hasMore && button("Show more", () => { pages += 1; watched.again(); }));
    });
  } catch (problem) {
    // A wrong filter stays in its form.
    if (!isFinal(problem)) throw problem;
    put(list, problemBox(problem));
  }
  return [heading("Tasks"), filter(context), list, more];
};
