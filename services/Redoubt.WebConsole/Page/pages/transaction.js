// One transaction of the history: its rows, and the SQL that undoes it.

import { command, copyButton } from "../lib/commands.js";
import { h, link } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { card, note, scroller, when } from "../lib/parts.js";

const LONGEST_VALUE = 200;

/** What the transaction did to a row, by what its undo does. */
const DEEDS = { insert: ["deleted", "critical"], update: ["updated", "notice"], delete: ["inserted", "good"] };

/**
 * @param {string} xid
 * @param {Transaction | undefined} listed Undefined: it is not on this page of the list.
 * @param {Answer<Undo>} undo
 * @param {Answer<Diff> | undefined} diff Of a transaction that undo refuses.
 * @param {URLSearchParams} query
 */
export function transaction(xid, listed, undo, diff, query) {
  const time = listed?.time ?? undo.value?.time;
  return card(
    `Transaction ${xid}`,
    [time && `${format.moment(time)} · `, h("a", { href: link("history", query, { xid: undefined, skip: undefined }) }, "Close")],
    when(undo, "Rehearsing the undo on temporary branches…", (value) => [
      value.notes.map((text) => note(text)),
      rowsOf(value),
      value.conflictCount > 0 && [
        note(`${format.count(value.conflictCount, "row")} cannot be undone, because of later changes.`, "warning"),
        tables(value.conflicts),
      ],
      script(xid, value, query),
    ]),
    diff &&
      diff.error !== undo.error &&
      when(diff, "Comparing the states before and after it…", ({ from, to, text, isWhole }) => [
        h("h3", {}, "What it changed"),
        scroller("What it changed", h("pre", {}, text)),
        command("diff", { from, to, database: listed?.database }, isWhole ? "The same in a terminal" : "This is only a part; print more"),
      ]),
    listed?.dropped.slice(0, 5).map((table) => command("recover", { table, xid }, `Bring ${table} back`)),
    listed?.truncated.slice(0, 5).map((table) => command("recover", { table, xid, copy: "recovered" }, `Get the rows of ${table} back`)),
  );
}

/** @param {Undo} undo */
function rowsOf({ rows, rowCount, conflictCount, isWhole }) {
  if (isWhole && rowCount + conflictCount === 0) return h("p.muted", {}, "It changed no rows, so there is nothing to undo.");
  const total = `${isWhole ? "" : "more than "}${format.count(rowCount, "row")}`;
  return [tables(rows), rowCount > rows.length && h("p.muted.small", {}, `These are the first ${rows.length} of ${total}.`)];
}

/**
 * @param {string} xid
 * @param {Undo} undo
 * @param {URLSearchParams} query
 */
function script(xid, { sql, rowCount, conflictCount, isWhole }, query) {
  if (isWhole && rowCount === 0) return undefined;
  const apply = conflictCount > 0 ? command("undoRest", { xid }, "Undo only the other rows") : command("undo", { xid }, "Undo it");
  if (sql) {
    return [
      h("div.card-top", {}, h("h3", {}, "Undo SQL"), copyButton(sql, "the undo SQL")),
      scroller("Undo SQL", h("pre", {}, sql)),
      apply,
    ];
  }
  if (conflictCount > 0 && !query.has("skip")) {
    return [h("a.button", { href: link("history", query, { skip: 1 }) }, "Show the SQL for the other rows"), apply];
  }
  return [command(conflictCount > 0 ? "showUndoRest" : "showUndo", { xid }, "The SQL is too long for this page; print it"), apply];
}

/** @param {UndoRow[]} rows */
function tables(rows) {
  return [...new Set(rows.map((row) => row.table))].map((name) => {
    const own = rows.filter((row) => row.table === name);
    const columns = Object.keys(own[0].wanted ?? own[0].present ?? {});
    const head = h(
      "tr",
      {},
      h("th", { scope: "col" }, "Change"),
      columns.map((column) => h("th", { scope: "col" }, column)),
    );
    const body = own.map((row) => {
      const [deed, tone] = DEEDS[row.action];
      const change = h("td", {}, h(`span.count.${tone}`, {}, deed), row.reason && h("p.muted", {}, row.reason));
      return h(
        "tr",
        {},
        change,
        columns.map((column) => h("td", {}, cell(row, column))),
      );
    });
    return [h("h3", {}, h("code", {}, name)), scroller(`Rows of ${name}`, h("table", {}, h("thead", {}, head), h("tbody", {}, body)))];
  });
}

/**
 * The value before the transaction is the one that the undo wants.
 * @param {UndoRow} row
 * @param {string} column
 */
function cell({ wanted, present }, column) {
  if (!wanted || !present || wanted[column] === present[column]) return shown((wanted ?? present)?.[column]);
  return [h("del", {}, shown(wanted[column])), " → ", h("ins", {}, shown(present[column]))];
}

/** @param {string | null | undefined} text */
function shown(text) {
  if (text === null || text === undefined) return h("i.muted", {}, "NULL");
  return text.length > LONGEST_VALUE ? `${text.slice(0, LONGEST_VALUE)}…` : text;
}
