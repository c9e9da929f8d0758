// The frame: the token, the choice of a page, and the cluster's status, which every page shares.

import { DISCONNECTED, follow, LOCKED, takeToken } from "./lib/api.js";
import { command, learnCommands } from "./lib/commands.js";
import { find, h, render } from "./lib/dom.js";
import * as format from "./lib/format.js";
import { badge, empty, heading, loading, problem } from "./lib/parts.js";
import { backups } from "./pages/backups.js";
import { branches } from "./pages/branches.js";
import { history } from "./pages/history.js";
import { load } from "./pages/load.js";
import { overview } from "./pages/overview.js";
import { streams } from "./pages/streams.js";
import { topology } from "./pages/topology.js";

/** @type {Map<string, (view: HTMLElement, visit: Visit) => void>} */
const PAGES = new Map(Object.entries({ overview, topology, load, branches, streams, backups, history }));
const STATUS_PAUSE_MS = 1000;
const LATE_AFTER_MS = 4000;

const main = find("main");
const forever = new AbortController().signal;
const events = new EventTarget();

/** @type {About | undefined} */
let about;
/** The last document stays when an error follows it. @type {Answer<Status>} */
let status = {};
/** Only the overview shows findings. */
const statusQuery = { findings: "" };
let answeredAt = 0;
let lateTimer = 0;
let toastTimer = 0;
let visit = new AbortController();

function route() {
  if (!about) return;
  const [, named = "", text = ""] = /^#\/([a-z]*)\??(.*)$/.exec(location.hash) ?? [];
  const name = PAGES.has(named) ? named : "overview";
  const query = new URLSearchParams(text);
  if (main.dataset.page === name) {
    events.dispatchEvent(new CustomEvent("query", { detail: query }));
    return;
  }

  visit.abort();
  visit = new AbortController();
  const { signal } = visit;
  const isFirst = !main.dataset.page;
  for (const tab of document.querySelectorAll("nav a")) tab.ariaCurrent = tab.getAttribute("href") === `#/${name}` ? "page" : null;
  document.title = `${find("nav [aria-current]").textContent?.trim()} · ${about.name} · Redoubt`;
  const view = h("div.page");
  main.replaceChildren(view);
  main.dataset.page = name;
  statusQuery.findings = name === "overview" ? "" : "no";
  PAGES.get(name)?.(view, {
    about,
    signal,
    onStatus(listener) {
      events.addEventListener("status", () => listener(status), { signal });
      listener(status);
    },
    onQuery(listener) {
      events.addEventListener("query", (event) => listener(/** @type {CustomEvent} */ (event).detail), { signal });
      listener(query);
    },
  });
  if (!isFirst) main.focus({ preventScroll: true });
  scrollTo(0, 0);
}

/** @param {Answer<Status>} answer */
function showStatus(answer) {
  status = { value: answer.value ?? status.value, error: answer.error };
  answeredAt = answer.value ? Date.now() : answeredAt;
  const { value, error } = status;
  const cluster = value?.cluster;
  const version = cluster?.postgres && `PostgreSQL ${cluster.postgres}`;
  const state = error || !cluster ? badge("Unknown") : badge(cluster.phase.split(":")[0]);
  render(find("#identity"), h("strong", {}, about?.name), state, version && h("span.muted", {}, version));
  render(find("#pulse"), h(`span.dot.${error ? "critical" : "good"}`), error ? "Old status" : "Live status", " · read-only");
  document.body.classList.toggle("stale", error !== undefined);
  const isGone = error === DISCONNECTED || error === LOCKED;
  render(
    find("#banner"),
    error && [
      h("p", {}, h("strong", {}, error), value && ` This page shows the cluster as of ${format.clock(answeredAt)}.`),
      isGone && command("console", {}, "Run the console again, and open the address that it prints"),
    ],
  );
  events.dispatchEvent(new Event("status"));

  // An old verdict must not pass for the present one.
  clearTimeout(lateTimer);
  if (!error) lateTimer = setTimeout(showLate, LATE_AFTER_MS);
}

function showLate() {
  if (document.hidden) lateTimer = setTimeout(showLate, LATE_AFTER_MS);
  else showStatus({ error: "The cluster is slow to report its status." });
}

/** @param {Answer<About>} answer */
function begin({ value, error }) {
  if (value) {
    about = value;
    learnCommands(value);
    route();
    follow("cluster", statusQuery, STATUS_PAUSE_MS, forever, showStatus);
  } else if (error === LOCKED) {
    const advice = "Open the whole address that the console command printed as its first line. Each run has a new token.";
    render(main, h("div.page", {}, heading("The console is locked"), h("section.card", {}, empty(LOCKED, advice))));
  } else {
    render(main, problem(error ?? DISCONNECTED));
  }
}

/** @param {string} text */
async function copy(text) {
  const toast = find("#toast");
  toast.textContent = await navigator.clipboard.writeText(text).then(
    () => "Copied",
    () => "The browser refuses to copy; select the text instead.",
  );
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => toast.replaceChildren(), 2000);
}

document.addEventListener("click", ({ target }) => {
  if (target instanceof HTMLElement && target.dataset.copy) copy(target.dataset.copy);
});
addEventListener("hashchange", () => (takeToken() ? location.reload() : route()));
takeToken();
render(main, loading("Connecting…"));
follow("about", {}, Infinity, forever, begin);
