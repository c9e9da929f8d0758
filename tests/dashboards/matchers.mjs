// The words of expectations.mjs. Each is a function of what a panel shows, and says whether that is right.
import { theme } from "./grafana.mjs";

/** `count` tiles have each [text, colour, count], and there are no others. A text may be a pattern. */
export function tiles(...kinds) {
  const fits = (shown, text, color) =>
    (text instanceof RegExp ? text.test(shown.text) : text === shown.text) && shown.color === theme.visualization.getColorByName(color);
  return ({ tiles: all }) =>
    all.length === kinds.reduce((sum, kind) => sum + kind[2], 0) &&
    kinds.every(([text, color, count]) => all.filter((shown) => fits(shown, text, color)).length === count);
}

export const tile = (text, color = "text") => tiles([text, color, 1]);
export const noData = tile("No data", "gray");

export const positive = (values) => values.every((value) => value > 0);
export const zero = (values) => values.every((value) => value === 0);
export const between = (low, high) => (values) => values.every((value) => value >= low && value <= high);
export const peak = (low, high) => (values) => between(low, high)([Math.max(...values)]);
export const measured = between(0, Number.MAX_VALUE);

/** No line reaches the right edge. */
export const gap = ({ lines: all }) => all.length === 0;

/** So many lines reach the right edge, and their values there pass. */
export function lines(count, test = measured) {
  return ({ lines: all }) => all.length === count && test(all.map((line) => line.value));
}

/** Lines of so many pods do. */
export function pods(count, test = measured) {
  return ({ lines: all }) =>
    new Set(all.map((line) => line.name.match(/(shop|redoubt)-\S+/)[0])).size === count && test(all.map((line) => line.value));
}

export const some = (test) => (shown) => shown.lines.length > 0 && test(shown.lines.map((line) => line.value));

/** Exactly these lines do, with these values. In a name, `shop` and `twin` stand for the namespaces. */
export function exactly(values) {
  return ({ lines: all }) => all.length === Object.keys(values).length && all.every((line) => values[line.name] === line.value);
}

/** For work that the test does not control: each living pod whose counter has risen has a line, and no other. */
export function whereCounted(counter) {
  return async (shown) => {
    const count = await shown.count(`sum by (pod) (increase(${counter}[$__rate_interval])) > 0 and on (pod) ${counter}`);
    return pods(count, between(1e-9, 60))(shown);
  };
}
