/** Follows a task until it ends, however long the node is away within the caller's time. */

import { idOf, parsed, quoted } from "./encode.mjs";
import { AureoleError, BadResponse, isTransient, refusal, TaskUnfinished } from "./errors.mjs";
import { pause, sleep } from "./http.mjs";

/** @import { Task, TaskEvent } from "../types.mjs" */

const POLL = 20_000;
/** The shortest time between two reads of a task, should a node answer before the wait is over. */
const POLL_MIN = 100;
const EVENT_MAX = 1024 * 1024;

/** @param {{ state: string }} task */
export function hasEnded({ state }) {
  return ["done", "failed", "cancelled"].includes(state);
}

/** A task that a call waits for, and the time that remains. */
export class Following {
  #http;
  #id;
  #task;
  #within;
  #end;
  #signal;

  /**
   * @param {import("./http.mjs").Http} http
   * @param {string | Task} task
   * @param {{ within?: number, signal?: AbortSignal }} options
   */
  constructor(http, task, { within = 300_000, signal }) {
    this.#http = http;
    this.#id = idOf(task);
    this.#task = typeof task === "object" ? task : undefined;
    this.#within = within;
    this.#end = performance.now() + within;
    this.#signal = signal;
  }

  /** The task when it has ended. */
  async wait() {
    for (;;) {
      const began = performance.now();
      const task = await this.#read(POLL);
      if (hasEnded(task)) return task;
      this.#expectTime();
      await sleep(Math.max(0, began + POLL_MIN - performance.now()), this.#signal);
    }
  }

  /** The task after every change of its state, stage or attempt. */
  async *watch() {
    let known = await this.#read(0);
    yield known;
    if (hasEnded(known)) return;
    for await (const event of this.#stream()) {
      let found = await this.#read(0);
      if (event && !hasEnded(event) && (event.state !== found.state || event.stage !== found.stage)) {
        // The task has moved on since this event, and the next events will say how.
        found = { ...known, state: event.state, stage: event.stage };
      }
      if (progress(found) !== progress(known)) {
        known = found;
        yield found;
      }
      if (hasEnded(found)) return;
    }
  }

  /** The node's events about the task. */
  async *events() {
    for await (const event of this.#stream()) {
      if (event) yield event;
    }
  }

  /**
   * @param {number} longest
   * @returns {Promise<Task>}
   */
  async #read(longest) {
    const path = `/tasks/${quoted(this.#id)}`;
    for (let failures = 0; ; failures += 1) {
      try {
        const wait = Math.min(longest, this.#left());
        const task = await this.#http.json("GET", path, { wait, retries: 0, signal: this.#signal });
        this.#task = task;
        return task;
      } catch (error) {
        if (!(error instanceof AureoleError)) throw error;
        await this.#pause(failures, error);
      }
    }
  }

  /**
   * The events until the task has ended, and undefined before each new connection.
   * @returns {AsyncGenerator<TaskEvent | undefined, void, void>}
   */
  async *#stream() {
    const target = `/api/v1/tasks/${quoted(this.#id)}/events`;
    /** @type {Record<string, string>} */
    const headers = { accept: "text/event-stream" };
    for (let failures = 0; ; failures += 1) {
      let failure;
      try {
        const { status, chunks } = await this.#http.open("GET", target, { headers, signal: this.#signal });
        if (status === 204) return;
        // The node sends a comment every few seconds, so this loop sees the time pass.
        for await (const { event, id, data } of serverEvents(chunks)) {
          if (event === "problem") throw refusal(data?.status ?? 500, data);
          // After `stopping` and `lagged` the node ends the stream.
          if (event === "task") {
            if (!data) throw new BadResponse("an event is not a JSON object");
            failures = 0;
            if (id) headers["last-event-id"] = id;
            yield data;
            if (hasEnded(data)) return;
          }
          if (this.#left() === 0) break;
        }
      } catch (error) {
        if (!(error instanceof AureoleError)) throw error;
        failure = error;
      }
      await this.#pause(failures, failure);
      yield undefined;
    }
  }

  #left() {
    return Math.max(0, this.#end - performance.now());
  }

  /**
   * Waits before the next try. Throws if the error is permanent or the time is over.
   * @param {number} failures
   * @param {AureoleError | undefined} error
   */
  async #pause(failures, error) {
    if (error && !isTransient(error)) throw Object.assign(error, { taskId: this.#id, task: this.#task });
    this.#expectTime(error);
    await sleep(Math.min(pause(failures, error), this.#left()), this.#signal);
  }

  /** @param {AureoleError} [cause] */
  #expectTime(cause) {
    if (this.#left() > 0) return;
    const outcome = cause ? `the last try failed: ${cause.message}` : "it continues";
    const message = `the task ${this.#id} is not finished after ${this.#within} ms; ${outcome}`;
    throw new TaskUnfinished(message, { taskId: this.#id, task: this.#task, cause });
  }
}

/** @param {Task} task */
function progress(task) {
  return `${task.state} ${task.stage} ${task.attempts?.map((attempt) => attempt.attempt)}`;
}

/**
 * Cuts the bytes of a stream into server-sent events. A comment is an event without fields.
 * @param {AsyncIterable<Uint8Array>} chunks
 */
async function* serverEvents(chunks) {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of chunks) {
    const blocks = (rest + decoder.decode(chunk, { stream: true })).replaceAll("\r\n", "\n").split("\n\n");
    rest = blocks.pop() ?? "";
    for (const block of blocks) {
      const { event, id, data } = Object.fromEntries(block.split("\n").map((line) => line.split(/: ?(.*)/s, 2)));
      yield { event, id, data: parsed(data) };
    }
    if (rest.length > EVENT_MAX) throw new BadResponse(`an event has more than ${EVENT_MAX} characters`);
  }
}
