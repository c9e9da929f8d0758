// Numbers and times for people. Times are in the browser's zone.

const CLOCK = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });
const DAY = new Intl.DateTimeFormat("en", { day: "numeric", month: "short" });

export const ZONE = CLOCK.resolvedOptions().timeZone;

/** @param {string | number} time */
export const clock = (time) => CLOCK.format(new Date(time));

/** @param {string | number} time */
export const day = (time) => DAY.format(new Date(time));

/**
 * With the day unless that is today.
 * @param {string | number} time
 */
export function moment(time) {
  const [then, now] = [new Date(time), new Date()];
  const year = then.getFullYear() === now.getFullYear() ? "" : ` ${then.getFullYear()}`;
  return then.toDateString() === now.toDateString() ? clock(time) : `${day(time)}${year}, ${clock(time)}`;
}

/**
 * @param {string | number} from
 * @param {string | number} to
 */
export const span = (from, to) => `${moment(from)} to ${day(from) === day(to) ? clock(to) : `${day(to)}, ${clock(to)}`}`;

/** @param {number} seconds */
export function duration(seconds) {
  if (seconds < 1) return `${Math.round(Math.max(seconds, 0) * 1000)} ms`;
  if (seconds < 120) return `${Math.round(seconds)} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86400)} days`;
}

/** @param {string} time */
export function relative(time) {
  const seconds = (Date.now() - Date.parse(time)) / 1000;
  if (Math.abs(seconds) < 5) return "just now";
  return seconds > 0 ? `${duration(seconds)} ago` : `in ${duration(-seconds)}`;
}

/** @param {number} size */
export function bytes(size) {
  const power = Math.min(Math.floor(Math.log2(Math.max(size, 1)) / 10), 4);
  const value = size / 1024 ** power;
  return `${value.toFixed(power > 0 && value < 10 ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/** @param {number} value Gets three significant digits, or is rounded to a whole number. */
export const rounded = (value) => value.toLocaleString("en", value < 100 ? { maximumSignificantDigits: 3 } : { maximumFractionDigits: 0 });

/** @param {number} average Active sessions. */
export const sessions = (average) => (average > 0 && average < 0.005 ? "< 0.01" : average.toFixed(average < 10 ? 2 : 1));

/**
 * @param {number} number
 * @param {string} one
 */
export const count = (number, one, many = `${one}s`) => `${number.toLocaleString("en")} ${number === 1 ? one : many}`;

/** @param {string | number} time As a command or a link takes it: UTC, to the second. */
export const utc = (time) => `${new Date(time).toISOString().slice(0, 19)}Z`;

/** @param {number} time As an input of the type datetime-local takes it. */
export const localInput = (time) => new Date(time - new Date(time).getTimezoneOffset() * 60000).toISOString().slice(0, 19);
