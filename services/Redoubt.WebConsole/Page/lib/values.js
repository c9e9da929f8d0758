// The values of rows, which may be long and in any script.

import { h } from "./dom.js";

const LONGEST = 200;
/** Unchanged characters on each side of a long value's change. */
const CONTEXT = 20;
const RIGHT_TO_LEFT = /([\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]+(?: [\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc]+)*)/;

/** @param {string | null | undefined} text */
export function value(text) {
  if (text === null || text === undefined) return h("i.muted", {}, "NULL");
  return h("bdi", {}, shortened([...text]));
}

/**
 * Old, arrow, new. Of long values it shows the part that differs.
 * @param {string | null} before
 * @param {string | null} after
 */
export function change(before, after) {
  const isLong = before !== null && after !== null && Math.max(before.length, after.length) > LONGEST;
  const [old, present] = isLong ? differing([...before], [...after]).map((text) => h("bdi", {}, text)) : [before, after].map(value);
  return [h("del", {}, old), " → ", h("ins", {}, present)];
}

/**
 * A command's output in which right-to-left words keep their places. Side by side, a browser would swap them.
 * @param {string} text
 */
export function preformatted(text) {
  const parts = text.split(RIGHT_TO_LEFT).map((part, index) => (index % 2 === 1 ? h("bdi", {}, part) : part));
  return h("pre", {}, parts);
}

/** @param {string[]} characters */
function shortened(characters) {
  const kept = characters.length > LONGEST ? [...characters.slice(0, LONGEST / 2), "…", ...characters.slice(-LONGEST / 2)] : characters;
  return kept.join("");
}

/**
 * Both texts from shortly before their first difference to shortly after their last.
 * @param {string[]} one
 * @param {string[]} other
 */
function differing(one, other) {
  const shortest = Math.min(one.length, other.length);
  let [head, tail] = [0, 0];
  while (head < shortest && one[head] === other[head]) head++;
  while (tail < shortest - head && one.at(-1 - tail) === other.at(-1 - tail)) tail++;
  const [start, end] = [Math.max(head - CONTEXT, 0), Math.max(tail - CONTEXT, 0)];
  return [one, other].map((all) => `${start > 0 ? "…" : ""}${shortened(all.slice(start, all.length - end))}${end > 0 ? "…" : ""}`);
}
