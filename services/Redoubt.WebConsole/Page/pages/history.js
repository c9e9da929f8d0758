// The link has: table, rows and until for the list, xid for the open transaction, and skip to leave out its conflicts.

import { ask, latest } from "../lib/api.js";
import { command } from "../lib/commands.js";
import { h, link, render } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { card, empty, heading, when } from "../lib/parts.js";
import { transaction } from "./transaction.js";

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
  const [nextList, nextUndo, nextDiff] = [latest(visit.signal), latest(visit.signal), latest(visit.signal)];
  const table = /** @type {HTMLInputElement} */ (h("input", { type: "search", placeholder: "Table", "aria-label": "Table" }));
  const rows = /** @type {HTMLInputElement} */ (
    h("input", { type: "number", min: 0, placeholder: "Min. rows", "aria-label": "Minimum rows" })
  );
  const form = h("form.controls", {}, table, rows, h("button.button", { type: "submit" }, "Refresh"));
  const [left, right] = [h("div"), h("div.detail", { tabindex: -1 })];
  const about = "Committed transactions, the newest first. Reading them wakes no database.";
  view.append(h("div.heading-row", {}, heading("History", about), form), h("div.columns.list-first", {}, left, right));

  function draw() {
    const xid = query.get("xid");
    const awaited = visit.about.isKubernetes ? "Starting a temporary pod that reads the history…" : "Reading the history…";
    const filter = { table: query.get("table"), rows: query.get("rows") };
    const newest = query.has("until") && h("a", { href: link("history", query, { until: undefined }) }, "Newest");
    render(
      left,
      card(
        "Transactions",
        newest,
        when(list, awaited, (value) => entries(value, query)),
        command("history", filter),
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
    const wanted = { table: query.get("table"), rows: query.get("rows"), until: query.get("until") };
    const listSignal = nextList({ ...wanted, refreshes });
    if (listSignal) {
      list = {};
      ask("transactions", wanted, listSignal).then((answer) => {
        if (listSignal.aborted) return;
        list = /** @type {Answer<Transactions>} */ (answer);
        draw();
      });
    }

    const chosen = { xid: query.get("xid"), skip: query.get("skip") };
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
    const next = link("history", undefined, { table: table.value.trim(), rows: rows.value });
    if (next === location.hash) read();
    else location.hash = next;
  });
  visit.onQuery((next) => {
    query = next;
    [table.value, rows.value] = [query.get("table") ?? "", query.get("rows") ?? ""];
    read();
  });
}

/**
 * @param {Transactions} list
 * @param {URLSearchParams} query
 */
function entries({ transactions, older }, query) {
  if (transactions.length === 0) {
    return empty("No transactions", [
      "None that matches is kept. ",
      h("a", { href: link("backups") }, "The history window"),
      " decides how far back they reach.",
    ]);
  }
  const items = transactions.map((one) =>
    h(
      "li",
      {},
      h(
        "a",
        { href: link("history", query, { xid: one.xid, skip: undefined }), "aria-current": String(one.xid) === query.get("xid") && "true" },
        h("span.card-top", {}, h("strong", {}, one.xid), h("span.muted.small", {}, `${one.database} · ${format.moment(one.time)}`)),
        changes(one),
      ),
    ),
  );
  return [h("ol.transactions", {}, items), older && h("a.button", { href: link("history", query, { until: older }) }, "Older")];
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
    one.undoes && `undo of ${one.undoes}`,
    one.partial && "may have changed more before the history begins",
  ];
  return [all.slice(0, 4), h("span.muted.small", {}, remarks.filter(Boolean).join(" · "))];
}
