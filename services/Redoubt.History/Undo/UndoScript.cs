using System.Globalization;
using System.Runtime.CompilerServices;
using Npgsql;
using Redoubt.Control.Postgres;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;
using Redoubt.Processes;

namespace Redoubt.History.Undo;

/// <summary>Prints the statements of a <see cref="Reversal"/>, with the rows that are left in its stages.</summary>
internal static class UndoScript
{
    /// <summary>Counts the rows of each table that are not in conflict.</summary>
    public static async Task<List<TableCounts>> CountAsync(Reversal reversal, CancellationToken cancellation)
    {
        List<TableCounts> counts = [];
        foreach (var table in reversal.Plan.Tables)
        {
            counts.AddRange(reversal.ConflictCount == 0
                ? [new TableCounts(table, table.Inserts, table.Updates, table.Deletes)]
                : await reversal.Session.RowsAsync(
                    $"SELECT count(*) - count(present), count(*), count(*) - count(wanted) FROM {table.Stage} HAVING count(*) > 0",
                    row => new TableCounts(table, row.GetInt64(0), row.GetInt64(1) - row.GetInt64(0) - row.GetInt64(2), row.GetInt64(2)),
                    cancellation));
        }

        return counts;
    }

    /// <summary>Writes the script, which is only a comment if there is nothing to do.</summary>
    public static async Task WriteAsync(
        TextWriter output, Reversal reversal, IReadOnlyList<TableCounts> counts, CancellationToken cancellation)
    {
        var commit = reversal.Order.Commits[^1];
        string time = commit.Time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
        List<string> head =
        [
            $"Undo of {reversal.Order.Name}, which committed at {time} UTC in database {reversal.Database}"
                + $"{(reversal.Order.Request.Branch is { } branch ? $" of branch {branch}" : "")}.",
            .. counts.Select(table => $"  {table}"),
            .. reversal.ConflictCount > 0 ? [$"It skips {Plural.Of(reversal.ConflictCount, "row")} in conflict."] : (string[])[],
            .. reversal.Notes,
            counts.Count == 0 ? "There is nothing to undo." : "Run it as a superuser. It changes nothing unless each row is as listed "
                + "under \"present\", and all constraints hold afterwards.",
        ];
        await output.WriteAsync(string.Concat(head.Select(line => SqlText.Comment(line) + "\n")), cancellation);
        if (counts.Count == 0)
        {
            return;
        }

        var plan = reversal.Plan with { Tables = [.. counts.Select(table => table.Changes)] };
        await output.WriteAsync(ChangeScript.Begin, cancellation);
        foreach (var table in plan.Tables)
        {
            await ChangeScript.WriteRowsAsync(output, table, RowsAsync(reversal.Session, table, cancellation), cancellation);
        }

        // A search by value would find other rows when the script runs again. The tuple IDs are those of the present.
        string[] guards = [await PlaceGuardAsync(reversal, cancellation), reversal.Guard, .. reversal.RepeatGuard];
        string[] last = [$"PERFORM {Mark.Call(reversal.Marks)}", .. reversal.Receipt];
        await output.WriteAsync(ChangeScript.Block(plan, guards, last, byValue: false) + "COMMIT;\n", cancellation);
    }

    public static async IAsyncEnumerable<StagedRow> RowsAsync(
        NpgsqlConnection session, TableChanges table, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var command = session.Command(
            $"SELECT n, action, {(table.IsKeyed ? "NULL" : "tid")}::text, present, wanted, version FROM {table.Stage} ORDER BY n");
        await using var reader = await command.ExecuteReaderAsync(cancellation);
        while (await reader.ReadAsync(cancellation))
        {
            yield return RowOf(reader) with { Version = reader.IsDBNull(5) ? null : reader.GetInt64(5) };
        }
    }

    public static StagedRow RowOf(NpgsqlDataReader row)
    {
        string?[]? Texts(int column) => row.IsDBNull(column) ? null : row.GetFieldValue<string?[]>(column);
        return new StagedRow(row.GetInt64(0), row.GetString(1), row.Text(2), Texts(3), Texts(4));
    }

    /// <summary>A branch, a restored copy or a copied database has the same tables and OIDs, and other transactions.</summary>
    private static async Task<string> PlaceGuardAsync(Reversal reversal, CancellationToken cancellation)
    {
        const string Database = "SELECT oid FROM pg_database WHERE datname = current_database()";
        uint oid = await reversal.Session.ScalarAsync<uint>(Database, cancellation);
        return $"IF coalesce(current_setting('{VolumeParameter.Name}', true), '') <> {SqlText.Literal(reversal.Order.Volume)}\n"
            + $"    OR ({Database}) <> '{oid}' THEN\n"
            + "    RAISE 'Nothing was changed, because this undo was made for another cluster, branch or database.';\n  END IF";
    }
}
