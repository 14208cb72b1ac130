// Recently finished tasks and all unfinished ones. Updates ask the node only for new tasks.

import { get, withQuery } from "./api.js";

// How many finished tasks are read: up to 1000 first, up to 400 in each update. If there are more, the page
// says that its numbers are incomplete.
const FIRST = { limit: 200, pages: 5 };
const LATER = { limit: 50, pages: 8 };
// Rows of the list of the newest tasks.
const SHOWN = 12;

export class Recent {
  constructor(millis, signal) {
    this.millis = millis;
    this.signal = signal;
    this.done = new Map();
    this.missed = undefined;
  }

  async page(query) { return get(withQuery("tasks", query), this.signal); }

  // Reads finished tasks, latest first, until it reaches a known task or one that is too old.
  async read({ limit, pages }) {
    const oldest = Date.now() - this.millis;
    let before;
    for (let page = 1; page <= pages; page += 1) {
      const { tasks, next } = await this.page({ sort: "ended", limit, before });
      const known = tasks.some((task) => this.done.has(task.id));
      for (const task of tasks) this.done.set(task.id, task);
      const last = tasks.length > 0 ? new Date(tasks.at(-1).finished_at) : undefined;
      if (known || !next || last < oldest) break;
      if (page === pages) this.missed = last;
      before = next;
    }
    for (const [id, task] of this.done) if (new Date(task.finished_at) < oldest) this.done.delete(id);
    if (this.missed < oldest) this.missed = undefined;
  }

  async load() { await this.read(FIRST); }

  // Every update after the first load.
  async refresh() {
    const [newest, queued, running] = await Promise.all([
      this.page({ limit: SHOWN }),
      this.page({ state: "queued", sort: "oldest", limit: 200 }),
      this.page({ state: "running", limit: 200 }),
      this.read(LATER),
    ]);
    this.newest = newest.tasks;
    this.queued = queued.tasks;
    this.moreQueued = Boolean(queued.next);
    this.running = running.tasks;
  }

  // Whether all tasks that ended in the period were counted.
  get whole() { return this.missed === undefined; }

  ended() { return [...this.done.values()]; }
}
