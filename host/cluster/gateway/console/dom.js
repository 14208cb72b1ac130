// Helpers that build elements. Text always becomes text nodes and is never parsed as HTML, so text from a
// plugin or tenant cannot run.

const SVG = "http://www.w3.org/2000/svg";

// Attributes that become CSS variables, because the content security policy forbids style attributes.
const DRAWN = ["share", "from"];

// Sets attributes; `on...` takes a function, `true` an empty attribute; absent values are left out.
const set = (made, attributes) => {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value === undefined || value === null || value === false) continue;
    if (name.startsWith("on")) made.addEventListener(name.slice(2), value);
    else if (DRAWN.includes(name)) made.style.setProperty(`--${name}`, value);
    else made.setAttribute(name, value === true ? "" : String(value));
  }
  return made;
};

const fill = (made, children) => {
  for (const child of children.flat(3)) {
    if (child === undefined || child === null || child === false) continue;
    made.append(child instanceof Node ? child : document.createTextNode(String(child)));
  }
  return made;
};

// An element with attributes and children, which are nodes, texts, or lists of them.
export const h = (name, attributes, ...children) =>
  fill(set(document.createElement(name), attributes), children);

// The same for the elements of a drawing.
export const svg = (name, attributes, ...children) =>
  fill(set(document.createElementNS(SVG, name), attributes), children);

// A text whose `quoted` parts are set as code.
export const prose = (text) => (typeof text === "string" && text.includes("`")
  ? h("span", {}, text.split(/`([^`]+)`/).map((part, at) => (at % 2 === 1 ? h("code", {}, part) : part)))
  : text);

// Identifies a control across redraws. The rows of a list have equal controls, and begin with a link of their own.
const trait = (element) => [element.closest("tr")?.querySelector("a")?.getAttribute("href"), element.localName, element.id, element.getAttribute("href"), element.getAttribute("aria-label"), element.matches("a, button") && element.textContent].join("\n");

// Replaces an element's children. It restores the focus and the horizontal scroll position of tables.
export const put = (parent, ...children) => {
  const active = document.activeElement;
  const focused = active !== parent && parent.contains(active) ? trait(active) : undefined;
  const scrolled = [...parent.querySelectorAll(".scroll")].filter((each) => each.scrollLeft > 0).map((each) => [each.getAttribute("aria-label"), each.scrollLeft]);
  const made = document.createDocumentFragment();
  fill(made, children);
  parent.replaceChildren(made);
  if (focused !== undefined) {
    const again = [...parent.querySelectorAll(active.localName)].find((each) => trait(each) === focused);
    // If the control is gone, the next Tab goes on from its place.
    if (!again) parent.tabIndex = -1;
    (again ?? parent).focus({ preventScroll: true });
  }
  for (const [label, left] of scrolled) {
    const again = [...parent.querySelectorAll(".scroll")].find((each) => each.getAttribute("aria-label") === label);
    if (again) again.scrollLeft = left;
  }
  return parent;
};

// A number for ids that labels point to.
let last = 0;
export const fresh = (prefix) => `${prefix}-${(last += 1)}`;
