// One transaction of the history: its rows, and the SQL that undoes it.

import { command, copyButton } from "../lib/commands.js";
import { h, link } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { card, note, scroller, when } from "../lib/parts.js";
import { change, preformatted, value } from "../lib/values.js";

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
    [time && `${format.moment(time)} · `, h("a", { href: choose(query, undefined) }, "Close")],
    when(undo, "Rehearsing the undo on temporary branches…", (found) => [
      found.notes.map((text) => note(text)),
      query.has("columns") &&
        note(["Only the columns that it changed are set back. ", h("a", { href: choose(query, xid) }, "Compare whole rows")]),
      !found.isCounted && note("Not all rows were examined, so whether later changes conflict is not known.", "warning"),
      conflictsOf(found, query),
      rowsOf(found),
      script(xid, found, query),
    ]),
    diff &&
      diff.error !== undo.error &&
      when(diff, "Comparing the states before and after it…", ({ from, to, text, isWhole }) => [
        h("h3", {}, "What it changed"),
        scroller("What it changed", preformatted(text)),
        command("diff", { from, to, database: listed?.database }, isWhole ? "The same in a terminal" : "This is only a part; print more"),
      ]),
    listed?.dropped.slice(0, 5).map((table) => command("recover", { table, xid }, `Bring ${table} back`)),
    listed?.truncated.slice(0, 5).map((table) => command("recover", { table, xid, copy: "recovered" }, `Get the rows of ${table} back`)),
  );
}

/**
 * The link that opens a transaction, or closes it.
 * @param {URLSearchParams} query
 * @param {string | number | undefined} xid
 */
export const choose = (query, xid) => link("history", query, { xid, skip: undefined, columns: undefined });

/**
 * @param {Undo} undo
 * @param {URLSearchParams} query
 */
function conflictsOf({ conflicts, conflictCount, rowCount, columns }, query) {
  if (conflictCount === 0) return undefined;
  const mayHelp = !query.has("columns") && (conflictCount > conflicts.length || conflicts.some((row) => row.action === "update"));
  const verb = conflictCount === 1 ? "is" : "are";
  return [
    note(`${format.count(conflictCount, "row")} ${verb} in conflict with later changes.`, "warning"),
    tables(conflicts, columns),
    conflictCount > conflicts.length && h("p.muted.small", {}, `These are the first ${conflicts.length}.`),
    mayHelp && [
      h("p", {}, "If only other columns have changed since, ", h("code.word", {}, "--changed-columns"), " undoes it and keeps them."),
      h("a.button", { href: link("history", query, { columns: 1, skip: undefined }) }, "Try only the changed columns"),
    ],
    rowCount > 0 && h("h3", {}, `${format.count(rowCount, "other row")} can be undone`),
  ];
}

/** @param {Undo} undo */
function rowsOf({ rows, rowCount, conflictCount, columns, isCounted }) {
  if (isCounted && rowCount + conflictCount === 0) return h("p.muted", {}, "It changed no rows, so there is nothing to undo.");
  const total = `${isCounted ? "" : "more than "}${format.count(rowCount, "row")}`;
  const remark = rows.length > 0 ? `These are the first ${rows.length} of ${total}.` : "The rows are too long for this page.";
  return [tables(rows, columns), rowCount > rows.length && h("p.muted.small", {}, remark)];
}

/**
 * @param {string} xid
 * @param {Undo} undo
 * @param {URLSearchParams} query
 */
function script(xid, { sql, rowCount, conflictCount, isCounted }, query) {
  const options = { xid, "changed-columns": query.has("columns"), "skip-conflicts": conflictCount > 0 };
  if (!isCounted) return command("undo", options, "Examine all rows, and print the SQL");
  if (rowCount === 0) return undefined;
  const apply = command("undo", { ...options, apply: true }, conflictCount > 0 ? "Undo only the other rows" : "Undo it");
  if (sql) {
    return [
      h("div.card-top", {}, h("h3", {}, "Undo SQL"), copyButton(sql, "the undo SQL")),
      scroller("Undo SQL", preformatted(sql)),
      apply,
    ];
  }
  if (conflictCount > 0 && !query.has("skip")) {
    return [h("a.button", { href: link("history", query, { skip: 1 }) }, "Show the SQL for the other rows"), apply];
  }
  return [command("undo", options, "The SQL is too long for this page; print it"), apply];
}

/**
 * @param {UndoRow[]} rows
 * @param {Undo["columns"]} columnsByTable
 */
function tables(rows, columnsByTable) {
  return [...new Set(rows.map((row) => row.table))].map((name) => {
    const own = rows.filter((row) => row.table === name);
    const columns = columnsByTable[name];
    const head = h(
      "tr",
      {},
      h("th", { scope: "col" }, "Change"),
      columns.map((column) => h("th", { scope: "col" }, column)),
    );
    const body = own.map((row) => {
      const [deed, tone] = DEEDS[row.action];
      const what = h("td", {}, h(`span.count.${tone}`, {}, deed), row.reason && h("p.muted", {}, row.reason));
      return h(
        "tr",
        {},
        what,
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
  if (!wanted || !present || wanted[column] === present[column]) return value((wanted ?? present)?.[column]);
  return change(wanted[column], present[column]);
}
