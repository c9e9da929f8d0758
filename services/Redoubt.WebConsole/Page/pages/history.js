// The link has: table, rows, from and to for the filter, until for a later page, and xid for the open transaction.
// For that, skip leaves out the conflicts, and columns sets back only the changed columns.

import { ask, latest } from "../lib/api.js";
import { command } from "../lib/commands.js";
import { h, link, render } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { badge, card, empty, heading, note, when } from "../lib/parts.js";
import { choose, transaction } from "./transaction.js";

/**
 * @param {HTMLElement} view
 * @param {Visit} visit
 */
export function history(view, visit) {
  let query = new URLSearchParams();
  /** @type {Answer<Transactions>} */
  let list = {};
  /** @type {Answer<Undo>} */
  let undo = {};
  /** Undefined: undo has not refused the transaction. @type {Answer<Diff> | undefined} */
  let diff;
  let refreshes = 0;
  /** When the list was asked for. */
  let listedAt = 0;
  /** Each transaction's newest undo, from all lists of this visit: it may be on an earlier page. @type {Map<number, number>} */
  const undos = new Map();
  const [nextList, nextUndo, nextDiff] = [latest(visit.signal), latest(visit.signal), latest(visit.signal)];
  const input = (/** @type {Record<string, string | number>} */ attributes) => /** @type {HTMLInputElement} */ (h("input", attributes));
  const table = input({ type: "search", placeholder: "Table", "aria-label": "Table" });
  const rows = input({ type: "number", min: 0, placeholder: "Min. rows", "aria-label": "Minimum rows" });
  const [from, to] = [input({ type: "datetime-local", step: 1 }), input({ type: "datetime-local", step: 1 })];
  const labeled = (/** @type {string} */ name, /** @type {Node} */ field) => h("label.controls", {}, h("span.muted", {}, name), field);
  const submit = h("button.button", { type: "submit" }, "Refresh");
  const form = h("form.controls", {}, table, rows, labeled("From", from), labeled("To", to), submit);
  const [left, right] = [h("div", { tabindex: -1 }), h("div.detail", { tabindex: -1 })];
  const about = `Committed transactions, the newest first. Reading them wakes no database. Times are in ${format.ZONE}.`;
  view.append(h("div.heading-row", {}, heading("History", about), form), h("div.columns.list-first", {}, left, right));

  /** The filter's end includes all of its second. */
  function filter() {
    const until = query.get("until") ?? query.get("to")?.replace(/(:\d\d)Z$/, "$1.999999Z");
    return { table: query.get("table"), rows: query.get("rows"), since: query.get("from"), until };
  }

  function draw() {
    const xid = query.get("xid");
    const awaited = visit.about.isKubernetes ? "Starting a temporary pod that reads the history…" : "Reading the history…";
    const newest = query.has("until") && h("a", { href: link("history", query, { until: undefined }) }, "Newest");
    render(
      left,
      card(
        "Transactions",
        [list.value && `As of ${format.day(listedAt)}, ${format.clock(listedAt)}`, list.value && newest && " · ", newest],
        when(list, awaited, (value) => entries(value, query, undos)),
        // The command takes only a whole name.
        !list.value?.matchesPart && command("history", filter()),
      ),
    );
    const hint = "Its rows and the SQL that undoes it are worked out on temporary branches. Nothing is changed.";
    const listed = list.value?.transactions.find((one) => String(one.xid) === xid);
    readDiff(undo.error ? listed : undefined);
    render(right, xid ? transaction(xid, listed, undo, diff, query) : h("section.card", {}, empty("Choose a transaction", hint)));
  }

  /** @param {Transaction | undefined} refused */
  function readDiff(refused) {
    const wanted = { lsn: refused?.lsn, database: refused?.database };
    const signal = nextDiff(wanted);
    if (!signal) return;
    diff = refused && {};
    if (!refused) return;
    ask("diff", wanted, signal).then((answer) => {
      if (signal.aborted) return;
      diff = /** @type {Answer<Diff>} */ (answer);
      draw();
    });
  }

  function read() {
    const wanted = filter();
    const listSignal = nextList({ ...wanted, refreshes });
    if (listSignal) {
      // The link that has the focus goes with its list.
      if (left.contains(document.activeElement)) left.focus({ preventScroll: true });
      list = {};
      listedAt = Date.now();
      ask("transactions", wanted, listSignal).then((answer) => {
        if (listSignal.aborted) return;
        list = /** @type {Answer<Transactions>} */ (answer);
        for (const { xid, undoesAll = [] } of list.value?.transactions.toReversed() ?? []) {
          for (const undone of undoesAll) undos.set(undone, Math.max(xid, undos.get(undone) ?? 0));
        }
        draw();
      });
    }

    const chosen = { xid: query.get("xid"), skip: query.get("skip"), columns: query.get("columns") };
    const undoSignal = nextUndo({ ...chosen, refreshes });
    if (undoSignal && chosen.xid) {
      undo = {};
      ask("undo", chosen, undoSignal).then((answer) => {
        if (undoSignal.aborted) return;
        undo = /** @type {Answer<Undo>} */ (answer);
        draw();
      });
    }
    draw();
    if (undoSignal && chosen.xid) right.focus();
  }

  form.addEventListener("submit", (event) => {
    event.preventDefault();
    refreshes++;
    const [start, end] = [from, to].map((field) => field.value && format.utc(field.value));
    const next = link("history", undefined, { table: table.value.trim(), rows: rows.value, from: start, to: end });
    if (next === location.hash) read();
    else location.hash = next;
  });
  visit.onQuery((next) => {
    const closed = !next.has("xid") && right.contains(document.activeElement) && query.get("xid");
    query = next;
    [table.value, rows.value] = [query.get("table") ?? "", query.get("rows") ?? ""];
    [from.value, to.value] = ["from", "to"].map((name) => Date.parse(query.get(name) ?? "")).map((ms) => (ms ? format.localInput(ms) : ""));
    read();
    if (closed) ([...left.querySelectorAll("a")].find((entry) => entry.parentElement?.dataset.key === closed) ?? left).focus();
  });
}

/**
 * The undo of a transaction, unless that was taken back.
 * @param {number} xid
 * @param {Map<number, number>} undos
 * @returns {number | undefined}
 */
function undoneBy(xid, undos) {
  const undo = undos.get(xid);
  return undo !== undefined && undoneBy(undo, undos) === undefined ? undo : undefined;
}

/**
 * @param {Transactions} list
 * @param {URLSearchParams} query
 * @param {Map<number, number>} undos
 */
function entries({ transactions, older, matchesPart, note: remark }, query, undos) {
  if (transactions.length === 0) {
    const reach = [h("a", { href: link("backups") }, "The history window"), " decides how far back they reach."];
    return empty("No transactions found", [remark && `${remark} `, reach]);
  }
  const items = transactions.map((one) => {
    const undo = undoneBy(one.xid, undos);
    return h(
      "li",
      { "data-key": one.xid },
      h(
        "a",
        { href: choose(query, one.xid), "aria-current": String(one.xid) === query.get("xid") && "true" },
        h(
          "span.card-top",
          {},
          h("span.change", {}, h("strong", {}, one.xid), undo && badge(`Undone by ${undo}`, "quiet")),
          h("span.muted.small", {}, h("bdi", {}, one.database), ` · ${format.moment(one.time)}`),
        ),
        changes(one),
      ),
    );
  });
  return [
    matchesPart && h("p.muted.small", {}, `Tables with “${query.get("table")}” in their names`),
    h("ol.transactions", {}, items),
    remark && note(remark),
    older && h("a.button", { href: link("history", query, { until: older }) }, "Older"),
  ];
}

/** @param {Transaction} one */
function changes(one) {
  const named = (/** @type {string} */ verb, /** @type {string[]} */ names, tone = "critical") =>
    names.map((name) => h("span.change", {}, h("code", {}, name), h(`span.count.${tone}`, {}, verb)));
  const counted = (/** @type {number} */ number, /** @type {string} */ verb, /** @type {Tone} */ tone) =>
    number > 0 && h(`span.count.${tone}`, {}, `${number.toLocaleString("en")} ${verb}`);
  const all = [
    ...named("database dropped", one.droppedDatabases),
    ...named("dropped", one.dropped),
    ...named("truncated", one.truncated),
    ...named("rewritten", one.rewritten, "quiet"),
    ...one.tables.map(({ name, inserted, updated, deleted }) =>
      h(
        "span.change",
        {},
        h("code", {}, name),
        counted(inserted, "inserted", "good"),
        counted(updated, "updated", "notice"),
        counted(deleted, "deleted", "critical"),
      ),
    ),
  ];
  const remarks = [
    all.length > 4 && `and ${all.length - 4} more`,
    all.length === 0 && "no rows of tables",
    one.undoesAll && `undo of ${one.undoesAll[0]}${one.undoesAll.length > 1 ? ` and ${one.undoesAll.length - 1} more` : ""}`,
    one.partial && "may have changed more before the history begins",
  ];
  return [all.slice(0, 4), h("span.muted.small", {}, remarks.filter(Boolean).join(" · "))];
}
