// Formats numbers, times and names for people. Times are relative, with the full time in the browser's time
// zone as a tooltip.

import { h } from "./dom.js";

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

export const bytes = (count) => {
  if (count === undefined || count === null) return "–";
  let value = Number(count);
  let unit = 0;
  // A value that rounds to 1024 uses the next unit.
  while (value >= 1023.5 && unit < UNITS.length - 1) {
    value /= 1024;
    unit += 1;
  }
  return `${unit === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${UNITS[unit]}`;
};

export const number = (count) =>
  count === undefined || count === null ? "–" : Number(count).toLocaleString("en");

// `1 gate`, `2 gates`.
export const counted = (count, one) => `${number(count)} ${one}${Number(count) === 1 ? "" : "s"}`;

// A span of milliseconds.
export const span = (millis) => {
  if (millis === undefined || millis === null || Number.isNaN(millis)) return "–";
  if (millis < 0.995) return `${millis.toFixed(2)} ms`;
  if (millis < 99.95) return `${millis.toFixed(1)} ms`;
  if (millis < 999.5) return `${Math.round(millis)} ms`;
  if (millis < 9_995) return `${(millis / 1000).toFixed(2)} s`;
  if (millis < 59_950) return `${(millis / 1000).toFixed(1)} s`;
  // Round before splitting, or 299.6 s would become 4 min 60 s.
  const seconds = Math.round(millis / 1000);
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
  const minutes = Math.round(millis / 60_000);
  if (minutes < 1440) return `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
  return `${Math.round(millis / 86_400_000)} d`;
};

export const ago = (instant, now) => {
  const millis = now - instant;
  if (Math.abs(millis) < 2_000) return "just now";
  const text = Math.abs(millis) < 59_500 ? `${Math.round(Math.abs(millis) / 1000)} s` : span(Math.abs(millis));
  return millis > 0 ? `${text} ago` : `in ${text}`;
};

// A timestamp as relative time, with the full time as a tooltip.
export const when = (text) => {
  if (!text) return "–";
  const instant = new Date(text);
  if (Number.isNaN(instant.valueOf())) return text;
  return h("time", { datetime: text, title: instant.toLocaleString("sv") }, ago(instant, Date.now()));
};

// Keeps the relative times on the page true. A selected one stays, because a change would end the selection.
export const updateTimes = () => {
  for (const time of document.querySelectorAll("time")) {
    const text = ago(new Date(time.dateTime), Date.now());
    if (text !== time.textContent && !getSelection().containsNode(time, true)) time.textContent = text;
  }
};

// Shortens a digest or id for a table, with the full text as a tooltip.
export const short = (text, head = 12) => {
  if (!text) return "–";
  const shown = text.length > head + 6 ? `${text.slice(0, head)}…` : text;
  return h("code", { title: text }, shown);
};

// A quantile of some numbers: 0.5 is the median.
export const quantile = (values, part) => {
  if (values.length === 0) return undefined;
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(part * sorted.length))];
};

// `queued` as `Queued`, `back_off` as `Back off`.
export const words = (name) => {
  const text = String(name).replaceAll("_", " ");
  return text.charAt(0).toUpperCase() + text.slice(1);
};
