using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Redoubt.Control.History;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;
using Redoubt.Processes;

namespace Redoubt.History.Undo;

/// <summary>Prints what a <see cref="Reversal"/> has found and done (docs/operating/undo.md).</summary>
internal static class UndoReport
{
    private const int MostListed = 200;
    private const int LongestValue = 60;

    /// <returns>The exit status.</returns>
    public static async Task<int> WriteAsync(Reversal reversal, Terminal terminal, CancellationToken cancellation)
    {
        var (order, request) = (reversal.Order, reversal.Order.Request);
        var counts = await UndoScript.CountAsync(reversal, cancellation);
        foreach (string note in reversal.Notes)
        {
            terminal.Notes.WriteLine(PlainText.Of(note));
        }

        await foreach (var (table, row, reason) in ConflictsAsync(reversal, MostListed, cancellation))
        {
            terminal.Notes.WriteLine(PlainText.Of($"conflict: {table.Target.Table.Display} {Describe(table, row)}: {reason}"));
        }

        if (reversal.ConflictCount > MostListed)
        {
            terminal.Notes.WriteLine($"There are {reversal.ConflictCount - MostListed} more conflicts; -o json lists all.");
        }

        await using (var output = new StreamWriter(terminal.Output, new UTF8Encoding(false), 1 << 16, leaveOpen: true))
        {
            if (request.Output == HistoryOutput.Json)
            {
                await WriteJsonAsync(reversal, counts, terminal.Output, cancellation);
                await output.WriteLineAsync();
            }
            else if (!reversal.IsBlocked && (!request.Apply || request.Output == HistoryOutput.Sql))
            {
                await UndoScript.WriteAsync(output, reversal, counts, cancellation);
            }
            else if (reversal.AppliedAs is not null)
            {
                await output.WriteAsync(string.Concat(counts.Select(table => PlainText.Of(table.ToString()) + "\n")));
            }
        }

        string conflicts = Plural.Of(reversal.ConflictCount, "row");
        string columns = !request.ChangedColumns && reversal.Plan.Tables.Any(table => table is { IsKeyed: true, Updates: > 0 })
            ? "add --changed-columns if only other columns have changed, "
            : "";
        terminal.Notes.WriteLine(reversal switch
        {
            { IsBlocked: true } => $"{order.Subject} has {conflicts} in conflict, so nothing was changed; resolve the conflicts, {columns}"
                + $"or add --skip-conflicts to undo only the other {Plural.Of(reversal.RowCount, "row")}.",
            { RowCount: 0, ConflictCount: 0 } => $"{order.Subject} changed no rows, so there is nothing to undo.",
            { RowCount: 0 } => $"All rows of {order.Name} are in conflict, so nothing was changed.",
            { AppliedAs: { } undo } => $"{order.Subject} is undone{(reversal.ConflictCount > 0 ? $" except for {conflicts}" : "")}; "
                + $"\"{request.Advice($"undo {undo} --apply")}\" takes that back.",
            _ => $"Nothing was changed; \"{order.Again("--apply")}\" runs this SQL.",
        });
        return reversal.IsBlocked ? 1 : 0;
    }

    private static async Task WriteJsonAsync(Reversal reversal, List<TableCounts> counts, Stream output, CancellationToken cancellation)
    {
        await using var json = new Utf8JsonWriter(output, new JsonWriterOptions { Indented = true });
        json.WriteStartObject();
        json.WriteNumber("xid", reversal.Order.Commits[^1].Xid);
        json.WriteString("time", reversal.Order.Commits[^1].Time);
        json.WriteString("database", reversal.Database);
        json.WriteArray("xids", reversal.Order.Commits.Reverse(), commit => json.WriteNumberValue(commit.Xid));
        json.WriteBoolean("applied", reversal.AppliedAs is not null);
        if (reversal.AppliedAs is { } undo)
        {
            json.WriteNumber("undoXid", undo);
        }

        json.WriteStrings("notes", reversal.Notes);

        // The counts come first, so that a reader of only the beginning of a long document learns of the conflicts.
        json.WriteNumber("rowCount", reversal.RowCount);
        json.WriteNumber("conflictCount", reversal.ConflictCount);
        json.WriteStartArray("conflicts");
        await foreach (var (table, row, reason) in ConflictsAsync(reversal, long.MaxValue, cancellation))
        {
            await WriteRowAsync(json, table, row, reason, cancellation);
        }

        json.WriteEndArray();
        json.WriteStartArray("rows");
        foreach (var table in counts)
        {
            await foreach (var row in UndoScript.RowsAsync(reversal.Session, table.Changes, cancellation))
            {
                await WriteRowAsync(json, table.Changes, row, null, cancellation);
            }
        }

        json.WriteEndArray();
        json.WritePropertyName("sql");
        if (reversal.IsBlocked)
        {
            json.WriteNullValue();
        }
        else
        {
            await using var text = new JsonStringWriter(json);
            await UndoScript.WriteAsync(text, reversal, counts, cancellation);
            text.End();
        }

        json.WriteEndObject();
    }

    private static Task WriteRowAsync(
        Utf8JsonWriter json, TableChanges table, StagedRow row, string? reason, CancellationToken cancellation)
    {
        void Write(string name, string?[]? texts)
        {
            if (texts is null)
            {
                json.WriteNull(name);
                return;
            }

            json.WriteStartObject(name);
            foreach (var (column, text) in table.Target.Written.Zip(texts))
            {
                json.WriteString(column.Column.Name, text);
            }

            json.WriteEndObject();
        }

        json.WriteStartObject();
        json.WriteString("table", table.Target.Table.Display);
        json.WriteString("action", Action(row));
        Write("present", row.Present);
        Write("wanted", row.Wanted);
        if (reason is not null)
        {
            json.WriteString("reason", reason);
        }

        json.WriteEndObject();
        return json.BytesPending > 1 << 16 ? json.FlushAsync(cancellation) : Task.CompletedTask;
    }

    private static async IAsyncEnumerable<(TableChanges Table, StagedRow Row, string Reason)> ConflictsAsync(
        Reversal reversal, long limit, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (reversal.ConflictCount == 0)
        {
            yield break;
        }

        var tables = reversal.Plan.Tables.ToDictionary(table => table.Number);
        await using var command = reversal.Session.Command(
            $"SELECT n, action, tid::text, present, wanted, stage, reason FROM {Conflicts.Table} ORDER BY stage, n LIMIT {limit}");
        await using var reader = await command.ExecuteReaderAsync(cancellation);
        while (await reader.ReadAsync(cancellation))
        {
            yield return (tables[reader.GetInt32(5)], UndoScript.RowOf(reader), reader.GetString(6));
        }
    }

    private static string Action(StagedRow row) => row.Action == "replace" ? "update" : row.Action;

    /// <summary>Names a row by its key, such as <c>(id)=(7), to insert</c>. A row without a key shows its first eight columns.</summary>
    private static string Describe(TableChanges table, StagedRow row)
    {
        var all = table.Target.Written.Select(column => column.Column).Zip((row.Present ?? row.Wanted)!).ToList();
        var key = all.FindAll(column => table.Target.Table.Key.Contains(column.First.Number));
        var shown = key.Count > 0 ? key : all[..Math.Min(all.Count, 8)];
        var values = shown.Select(column => column.Second ?? "NULL")
            .Select(text => text.Length > LongestValue ? $"{text[..LongestValue]}…" : text);
        return $"({string.Join(", ", shown.Select(column => column.First.Name))})=({string.Join(", ", values)}), "
            + $"to {Action(row)}";
    }
}
