// Terminal text as elements: colours and emphasis of ANSI's sequences become styles, other sequences are dropped, and the
// text stays text.
import { h } from "./base.js";

// For a dark background.
const COLOURS = ["#7d8590", "#ff7b72", "#56d364", "#e3b341", "#6cb0ff", "#d2a8ff", "#56d4dd", "#d1d9e0",
  "#9aa4af", "#ffa198", "#7ee787", "#f8e3a1", "#a5d6ff", "#e2c5ff", "#b3f0ff", "#ffffff"];
const SEQUENCE = /\x1b\[([0-9;:]*)m|\x1b\[[0-?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)?|\x1b[ -/]*[0-~]?|[\x00-\x08\x0b-\x1f\x7f]/g;

function indexedColour(index) {
  if (index < 16) return COLOURS[index];
  if (index === 16 || (index >= 232 && index < 244)) return COLOURS[0];  // black, and the darkest greys
  if (index >= 232) return `rgb(${Array(3).fill(8 + 10 * (index - 232)).join()})`;
  const levels = [36, 6, 1].map((weight) => Math.floor((index - 16) / weight) % 6);
  return `rgb(${levels.map((level) => level && 55 + 40 * level).join()})`;
}

const EMPHASIS = {
  1: { fontWeight: 700 }, 2: { opacity: 0.75 }, 3: { fontStyle: "italic" }, 4: { textDecoration: "underline" },
  22: { fontWeight: undefined, opacity: undefined }, 23: { fontStyle: undefined }, 24: { textDecoration: undefined },
  39: { color: undefined }, 49: { background: undefined },
};

function styleAfter(before, parameters) {
  let style = { ...before };
  const codes = parameters.replaceAll("::", ":").split(/[;:]/).map(Number);
  while (codes.length) {
    const code = codes.shift();
    const property = (code >= 40 && code < 50) || code >= 100 ? "background" : "color";
    if (code === 0) style = {};
    else if (EMPHASIS[code]) Object.assign(style, EMPHASIS[code]);
    else if (code === 38 || code === 48) style[property] = codes.shift() === 5 ? indexedColour(codes.shift()) : `rgb(${codes.splice(0, 3).join()})`;
    else if (code % 10 < 8 && [3, 4, 9, 10].includes(Math.floor(code / 10))) style[property] = COLOURS[code % 10 + (code >= 90 ? 8 : 0)];
  }
  return style;
}

function marked(text, sought) {
  if (!sought) return [text];
  const parts = text.split(new RegExp(`(${sought.replace(/[^\w]/g, "\\$&")})`, "i"));
  return parts.map((part, i) => (i % 2 ? h("mark", null, part) : part));
}

// `sought`: a text to mark, in upper or lower case.
export function ansiText(text, sought) {
  const parts = [];
  let style = {}, from = 0;
  const add = (end) => {
    if (end <= from) return;
    const dark = style.background && (!style.color || style.color === COLOURS[0]) && { color: "#0d1117" };
    parts.push(h("span", { key: from, style: { ...style, ...dark } }, ...marked(text.slice(from, end), sought)));
  };
  for (const match of text.matchAll(SEQUENCE)) {
    add(match.index);
    from = match.index + match[0].length;
    if (match[1] !== undefined) style = styleAfter(style, match[1]);
  }
  add(text.length);
  return parts;
}
