// Keeps a page's facts current, and shows their age. Facts that could not be read in time are marked as old.
// @ts-check

import { h, put } from "./dom.js";
import { ago } from "./format.js";
import { problemBox } from "./ui.js";

export const TICK = 1_000;
// How late an update may be before its facts count as old, in milliseconds.
const GRACE = 4_000;

/** @import { Problem } from "./api.js" */
/** @typedef {{ millis: number, places: HTMLElement[], readAt: number, isPaused?: boolean, problem?: Problem }} Watched */

/** @type {(watched: Watched) => boolean} */
const isOld = ({ millis, readAt, problem }) => problem !== undefined || Date.now() - readAt > millis + GRACE;

/** @type {(places: HTMLElement[]) => boolean} */
const isSelected = (places) => {
  const selection = getSelection();
  return selection?.isCollapsed === false && places.some((place) => selection.containsNode(place, true));
};

/** @param {AbortSignal} signal Aborted when the page is gone. */
export const liveFacts = (signal) => {
  const openedAt = Date.now();
  const [age, told] = [h("p", { id: "age" }), h("div", { class: "unread" })];
  /** @type {Watched[]} */
  const all = [];
  /** @type {string | undefined} */
  let toldCode;

  const show = () => {
    const read = (/** @type {number} */ at) => `read ${ago(at, Date.now())}`;
    const problem = all.find((each) => each.problem)?.problem;
    const state = !problem && all.some((each) => each.isPaused) ? "paused while text is selected" : all.some(isOld) ? "out of date" : "live";
    // A page that watches nothing is never live.
    age.textContent = all.length === 0 ? read(openedAt) : `${state}, ${read(Math.min(...all.map((each) => each.readAt)))}`;
    age.className = all.length === 0 ? "quiet" : state === "live" ? "live" : "stale";
    for (const watched of all) {
      for (const place of watched.places) {
        if (isOld(watched)) place.dataset.old = `Out of date, ${read(watched.readAt)}`;
        else delete place.dataset.old;
      }
    }
    // Screen readers announce each new box.
    const code = problem && (problem.code ?? problem.message);
    if (code !== toldCode) put(told, problem && problemBox(problem));
    toldCode = code;
  };
  const ticking = setInterval(show, TICK);
  signal.addEventListener("abort", () => clearInterval(ticking));
  document.addEventListener("visibilitychange", show, { signal });
  show();

  /**
   * Reads facts now and then periodically, and draws them when they have changed. Only the first read throws.
   * @template T
   * @param {number} millis
   * @param {HTMLElement[]} places The elements that `draw` fills.
   * @param {() => Promise<T>} read
   * @param {(facts: T) => void} draw
   */
  const watch = async (millis, places, read, draw) => {
    const first = await read();
    draw(first);
    /** @type {Watched} */
    const watched = { millis, places, readAt: Date.now() };
    all.push(watched);
    show();
    let [drawn, asked, answered] = [JSON.stringify(first), 0, 0];
    const update = async (/** @type {boolean} */ mayPause) => {
      asked += 1;
      const turn = asked;
      try {
        const facts = await read();
        // A slow answer must not replace a newer one.
        if (turn < answered) return;
        const text = JSON.stringify(facts);
        // Drawing would destroy the selection.
        watched.isPaused = mayPause && text !== drawn && isSelected(places);
        if (!watched.isPaused) {
          if (text !== drawn) draw(facts);
          [drawn, watched.readAt] = [text, Date.now()];
        }
        watched.problem = undefined;
      } catch (problem) {
        if (turn < answered) return;
        watched.problem = /** @type {Problem} */ (problem);
      }
      answered = turn;
      if (!signal.aborted) show();
    };
    const poll = async () => {
      if (signal.aborted) return;
      if (!document.hidden) await update(true);
      setTimeout(poll, millis);
    };
    setTimeout(poll, millis);
    document.addEventListener("visibilitychange", () => document.hidden || update(true), { signal });
    return { again: () => update(false), isOld: () => isOld(watched) };
  };
  return { elements: [age, told], watch };
};
