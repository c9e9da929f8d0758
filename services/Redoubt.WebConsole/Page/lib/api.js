// Asks the console's server, and nothing else.

import { search } from "./dom.js";

export const DISCONNECTED = "The console's process does not answer.";
export const LOCKED = "This tab has no valid token.";

let token = "";

/**
 * Moves the token out of the address, which people copy, into the storage of this origin, which includes the port.
 * A page's link may follow it: #token=…/load?by=user.
 */
export function takeToken() {
  const [, given, page = "/overview"] = /^#token=([\w-]+)(\/.*)?$/.exec(location.hash) ?? [];
  if (given) {
    token = given;
    history.replaceState(null, "", `#${page}`);
  }
  try {
    if (given) localStorage.setItem("token", given);
    else token ||= localStorage.getItem("token") ?? "";
  } catch {
    // Without storage the token lasts until the tab is reloaded.
  }
  return given !== undefined;
}

/**
 * Never throws.
 * @template T
 * @param {string} name
 * @param {Record<string, string | number | null | undefined>} [values]
 * @param {AbortSignal} [signal]
 * @returns {Promise<Answer<T>>}
 */
export async function ask(name, values = {}, signal = undefined) {
  try {
    const response = await fetch(`/api/${name}${search(values)}`, { headers: { Authorization: `Bearer ${token}` }, signal });
    const body = await response.json();
    return response.ok ? { value: body } : { error: response.status === 401 ? LOCKED : body.error };
  } catch {
    return { error: DISCONNECTED };
  }
}

/**
 * Asks now, and again after each pause while the tab is visible, until the signal.
 * @template T
 * @param {string} name
 * @param {Record<string, string | number | null | undefined>} values
 * @param {number} pauseMs Infinity: until there is a document.
 * @param {AbortSignal} signal
 * @param {(answer: Answer<T>) => void} show
 */
export async function follow(name, values, pauseMs, signal, show) {
  while (!signal.aborted) {
    /** @type {Answer<T>} */
    const answer = await ask(name, values, signal);
    if (signal.aborted) return;
    show(answer);
    if (answer.value && pauseMs === Infinity) return;
    await new Promise((resume) => setTimeout(resume, answer.value ? pauseMs : Math.min(pauseMs, 5000)));
    while (document.hidden) await new Promise((resume) => document.addEventListener("visibilitychange", resume, { once: true }));
  }
}

/**
 * For requests that depend on a link.
 * @param {AbortSignal} visit
 * @returns {(key: unknown) => AbortSignal | undefined} For a new key: ends the last key's requests, and gives the signal for the next.
 */
export function latest(visit) {
  let controller = new AbortController();
  /** @type {string | undefined} */
  let present;
  visit.addEventListener("abort", () => controller.abort());
  return (key) => {
    if (JSON.stringify(key) === present) return undefined;
    present = JSON.stringify(key);
    controller.abort();
    controller = new AbortController();
    return controller.signal;
  };
}
