// SVG charts without a library. Colours come from the style sheet, and each chart has a text label.

import { h, svg } from "./dom.js";
import { number } from "./format.js";

// A stacked bar chart. `columns` has one list of `[class, value]` for each bar, from the bottom up.
// `ticks` are spread along the horizontal axis.
export const bars = (label, columns, names, ticks, height = 96) => {
  const most = Math.max(1, ...columns.map((parts) => parts.reduce((sum, [, value]) => sum + value, 0)));
  // The middle line is at a round number.
  const unit = 10 ** Math.floor(Math.log10(Math.ceil(most / 2)));
  const top = 2 * unit * Math.ceil(most / 2 / unit);
  const width = 6;
  const drawn = columns.map((parts, index) => {
    let y = height;
    return svg("g", {}, svg("title", {}, names[index]), parts.map(([kind, value]) => {
      const tall = value === 0 ? 0 : Math.max(2, (value / top) * height);
      y -= tall;
      return svg("rect", { class: kind, x: index * width, y, width: width - 1.5, height: tall });
    }));
  });
  const lines = [0, height / 2, height].map((y) => svg("line", { class: "axis", x1: 0, x2: columns.length * width, y1: y, y2: y }));
  // The drawing stretches with the window, and would distort labels inside it.
  const axis = (name, texts) => h("div", { class: `ticks ${name}`, "aria-hidden": "true" }, texts.map((text) => h("span", {}, text)));
  return h("div", { class: "plot" }, axis("y", [top, top / 2, 0].map(number)), svg("svg", {
    class: "chart", role: "img", "aria-label": label, preserveAspectRatio: "none",
    viewBox: `0 0 ${columns.length * width} ${height}`,
  }, lines, drawn), axis("x", ticks));
};
