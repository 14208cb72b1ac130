// A picture of a circuit's layout on a canvas: columns side by side by kind, rows downward.
//
//   advice    cells that a gate or lookup reads where its selectors are on, in the colour of the gate;
//             the left edge is dark where a cell is copied
//   fixed     cells with a value, paler where a fill runs to the end
//   instance  the cells of public inputs
//   selectors where they are on
//   names     of regions, each beside the first region that has it
//
// If there are more rows than pixels, one pixel covers several rows. It is paler if only some are used.

import { under } from "./circuit-ir.js";
import { h } from "./dom.js";
import { number } from "./format.js";

const TOP = 16;
const HEIGHT = 460;
const GAP = 14;
// The width for the columns, and the part of it that region names take if there are any.
const ACROSS = 900;
const NAMES = 280;
// The line height and maximum length of region names. A longer name shows its end, which is the distinctive
// part.
const LINE = 14;
const NAME_CHARS = 36;

// Labels for narrow column groups, as in formulas.
const SHORT = { advice: "a", fixed: "f", instance: "i", selector: "s" };
// The maximum number of cells to visit, so that a large circuit does not block the page.
const TOUCHES_MAX = 20_000_000;
const HUES = [205, 28, 130, 285, 350, 175, 55, 240, 95, 320];

// How often each pixel row of a column is used, and by which gate.
class Column {
  constructor(points) {
    this.used = new Float32Array(points);
    this.mark = new Float32Array(points);
    this.tone = new Int16Array(points).fill(-1);
  }
}

// What an expression needs: its selectors, and the cells that it reads.
const reads = (circuit, roots) => {
  const found = { selectors: new Set(), cells: new Map() };
  for (const index of roots.flatMap((root) => under(circuit, root, 65_536))) {
    const node = circuit.expressions[index];
    if (node.kind === "selector") found.selectors.add(node.index);
    const query = node.kind === "advice" ? circuit.queries.advice[node.index] : undefined;
    if (query) found.cells.set(`${query.column} ${query.rotation}`, query);
  }
  return found;
};

const rowsOf = (circuit) => {
  const rows = new Map();
  const list = circuit.selectorRows;
  for (let at = 0; at < list.length; at += 2) {
    if (!rows.has(list[at])) rows.set(list[at], []);
    rows.get(list[at]).push(list[at + 1]);
  }
  return rows;
};

// The index of the last used row, plus one.
const height = (circuit) => {
  let last = Math.max(1, ...circuit.publicInputs.map((input) => input.rows));
  const look = (list, words, places) => {
    for (let at = 0; at < list.length; at += words)
      for (const place of places) last = Math.max(last, list[at + place] + 1);
  };
  look(circuit.fixedCells, 2, [1]);
  look(circuit.selectorRows, 2, [1]);
  look(circuit.copies, 4, [1, 3]);
  return Math.min(last, 2 ** circuit.k);
};

const make = (circuit) => {
  const rows = height(circuit);
  const points = Math.max(1, Math.min(HEIGHT, rows));
  const per = rows / points;
  const columns = (count) => Array.from({ length: count }, () => new Column(points));
  const kinds = {
    advice: columns(circuit.advice),
    fixed: columns(circuit.fixed),
    instance: columns(circuit.instance),
    selector: columns(circuit.selectors.length),
  };
  const touch = (column, row, tone, marked) => {
    if (!column || row < 0 || row >= rows) return;
    const point = Math.min(points - 1, Math.floor(row / per));
    if (marked) column.mark[point] += 1;
    else column.used[point] += 1;
    if (tone >= 0 && column.tone[point] < 0) column.tone[point] = tone;
  };
  return { rows, points, per, kinds, touch };
};

// Draws the cells that gates and lookups read, each once. Returns false if there were too many.
const drawReads = (circuit, picture) => {
  const on = rowsOf(circuit);
  const users = [...circuit.gates.map((gate) => gate.constraints.map((each) => each.expression)),
    ...circuit.lookups.map((each) => [...each.inputs, ...each.computed])];
  let left = picture.rows * circuit.advice > TOUCHES_MAX ? 0 : TOUCHES_MAX;
  const seen = picture.kinds.advice.map(() => new Uint8Array(left > 0 ? picture.rows : 0));
  users.forEach((roots, tone) => {
    const { selectors, cells } = reads(circuit, roots);
    const rows = new Set([...selectors].flatMap((selector) => on.get(selector) ?? []));
    left -= rows.size * cells.size;
    if (left <= 0) return;
    for (const row of rows) for (const { column, rotation } of cells.values()) {
      const place = row + rotation;
      if (!seen[column] || place < 0 || place >= picture.rows || seen[column][place]) continue;
      seen[column][place] = 1;
      picture.touch(picture.kinds.advice[column], place, tone, false);
    }
  });
  return left > 0;
};

const drawRest = (circuit, { kinds, rows, touch }) => {
  const { fixedCells, fills, selectorRows, copies, permutation } = circuit;
  for (let at = 0; at < fixedCells.length; at += 2) touch(kinds.fixed[fixedCells[at]], fixedCells[at + 1], 0, false);
  for (let at = 0; at < fills.length; at += 2)
    for (let row = fills[at + 1]; row < rows; row += 1) touch(kinds.fixed[fills[at]], row, -1, true);
  for (let at = 0; at < selectorRows.length; at += 2) touch(kinds.selector[selectorRows[at]], selectorRows[at + 1], 1, false);
  for (let at = 0; at < copies.length; at += 2) {
    const column = permutation[copies[at]];
    if (column) touch(kinds[column.kind]?.[column.index], copies[at + 1], -1, true);
  }
  const next = new Map();
  for (const { column, rows: count } of circuit.publicInputs) {
    const from = next.get(column) ?? 0;
    for (let row = from; row < from + count; row += 1) touch(kinds.instance[column], row, 3, false);
    next.set(column, from + count);
  }
};

// Positions the region names. Each is beside its first region, moved down to avoid overlaps and up to stay in
// the picture. If not all fit, those with the most rows are shown.
export const placed = (regions, rows) => {
  const largest = [...regions].sort((a, b) => b.rows - a.rows).slice(0, Math.floor(HEIGHT / LINE));
  const names = largest.sort((a, b) => a.first_row - b.first_row).map((region) => {
    const middle = region.first_row + region.rows / region.regions / 2;
    const beside = TOP + HEIGHT * Math.min(1, middle / rows);
    return { region, beside, at: beside };
  });
  let least = TOP + LINE / 2;
  for (const name of names) {
    name.at = Math.max(name.at, least);
    least = name.at + LINE;
  }
  let most = TOP + HEIGHT - LINE / 2;
  for (const name of names.reverse()) {
    name.at = Math.min(name.at, most);
    most = name.at - LINE;
  }
  return names.reverse();
};

const write = (pen, names, right, ink) => {
  pen.strokeStyle = ink;
  pen.fillStyle = ink;
  for (const { region, beside, at } of names) {
    pen.beginPath();
    pen.moveTo(right, beside);
    pen.lineTo(right + 18, at);
    pen.stroke();
    const name = region.name.length > NAME_CHARS ? `…${region.name.slice(1 - NAME_CHARS)}` : region.name;
    pen.fillText(region.regions > 1 ? `${name} × ${number(region.regions)}` : name, right + 22, at + 4, NAMES - 24);
  }
};

const paint = (canvas, { kinds, points, per, rows, names }, dark) => {
  const groups = Object.entries(kinds).filter(([, list]) => list.length > 0);
  const count = groups.reduce((total, [, list]) => total + list.length, 0);
  const beside = names.length > 0 ? NAMES : 0;
  const wide = Math.max(3, Math.min(22, Math.floor((ACROSS - beside - GAP * groups.length) / Math.max(1, count))));
  const tall = HEIGHT / points;
  canvas.width = count * wide + GAP * groups.length + 44 + beside;
  canvas.height = HEIGHT + 26;
  const pen = canvas.getContext("2d");
  pen.font = "11px ui-monospace, monospace";
  const ink = dark ? "#aab2bd" : "#57606a";
  let x = 44;
  pen.fillStyle = ink;
  for (const part of [0, 0.25, 0.5, 0.75, 1]) pen.fillText(number(Math.round(part * rows)), 0, 22 + part * (HEIGHT - 2));
  for (const [kind, list] of groups) {
    pen.fillStyle = ink;
    pen.fillText(list.length * wide + GAP > 7 * kind.length ? kind : SHORT[kind], x, 10);
    for (const column of list) {
      pen.fillStyle = dark ? "#1d2430" : "#eef1f4";
      pen.fillRect(x, TOP, wide - 1, HEIGHT);
      for (let point = 0; point < points; point += 1) {
        const [used, mark] = [Math.min(1, column.used[point] / per), Math.min(1, column.mark[point] / per)];
        const y = TOP + point * tall;
        if (used > 0) {
          const hue = HUES[Math.max(0, column.tone[point]) % HUES.length];
          pen.fillStyle = `hsl(${hue} 62% ${dark ? 58 : 48}% / ${0.25 + 0.75 * used})`;
          pen.fillRect(x, y, wide - 1, Math.max(1, tall));
        }
        if (mark > 0) {
          pen.fillStyle = dark ? `rgb(255 255 255 / ${0.2 + 0.5 * mark})` : `rgb(0 0 0 / ${0.2 + 0.5 * mark})`;
          pen.fillRect(x, y, Math.max(1, wide * 0.18), Math.max(1, tall));
        }
      }
      x += wide;
    }
    x += GAP;
  }
  write(pen, names, x - GAP, ink);
};

// The picture with its legend, redrawn when the user switches dark mode.
export const layout = (circuit, regions, signal) => {
  const picture = make(circuit);
  picture.names = placed(regions, picture.rows);
  const whole = drawReads(circuit, picture);
  drawRest(circuit, picture);
  const label = `Layout: ${circuit.advice} advice, ${circuit.fixed} fixed and ${circuit.instance} instance columns, `
    + `${circuit.selectors.length} selectors, ${picture.rows} of ${2 ** circuit.k} rows`;
  const canvas = h("canvas", { role: "img", "aria-label": label, class: "layout" });
  const dark = matchMedia("(prefers-color-scheme: dark)");
  const draw = () => paint(canvas, picture, dark.matches);
  dark.addEventListener("change", draw, { signal });
  draw();
  const names = [...circuit.gates.map((gate) => gate.name || "gate"), ...circuit.lookups.map((_, index) => `lookup ${index}`)];
  const seen = new Set(picture.kinds.advice.flatMap((column) => [...column.tone]));
  const shown = names.map((name, index) => ({ name, index })).filter(({ index }) => seen.has(index));
  const legend = shown.slice(0, 2 * HUES.length).map(({ name, index }) =>
    h("li", { hue: HUES[index % HUES.length] }, h("span", { class: "swatch", "aria-hidden": "true" }), name));
  return h("figure", {}, h("div", { class: "scroll", tabindex: "0", role: "region", "aria-label": "Layout of the circuit" }, canvas),
    h("figcaption", {}, `Rows 0 to ${number(picture.rows)} of ${number(2 ** circuit.k)}. Advice cells have the colour of the gate that reads them; dark edges are copies and fills.`,
      regions.length > 0 && " The name of a region is beside its first occurrence.",
      !whole && " The circuit is too large for all of its cells to be shown here: aureole plugin layout draws them.",
      h("ul", { class: "legend" }, legend)));
};
