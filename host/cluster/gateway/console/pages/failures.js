// The table of constraints that an input does not satisfy.

import { h, prose } from "../dom.js";
import { number } from "../format.js";
import { table } from "../ui.js";

const what = (failure) => {
  if (failure.fault === "lookup") return `lookup ${failure.lookup ?? ""}`;
  const gate = failure.gate_name || (failure.gate !== undefined && failure.gate !== null ? `gate ${failure.gate}` : failure.fault);
  return failure.constraint_name ? `${gate}: ${failure.constraint_name}` : gate;
};

const cell = (each) => h("div", {}, h("code", {}, each.name), ` row ${number(each.row)}`,
  each.public_input && ` (public input ${each.public_input})`, each.value && [" = ", h("code", { class: "formula" }, each.value)]);

export const failures = (list) => table("Failed constraints", [
  ["Fault", (failure) => failure.fault],
  ["Constraint", (failure) => h("strong", {}, what(failure)), "name"],
  ["Row", (failure) => (failure.rows > 1 ? `${number(failure.row)} and ${number(failure.rows - 1)} more` : number(failure.row))],
  ["Region", (failure) => (failure.region ? `${failure.region.name}, offset ${failure.region.offset}` : "–")],
  ["Cells", (failure) => (failure.cells ?? []).map(cell), "wide"],
  ["Details", (failure) => prose(failure.message), "wide"],
], list, "No further details.");
