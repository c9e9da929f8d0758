using Npgsql;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>
/// Runs a plan's writes and checks once. Unique indexes, CHECK and NOT NULL constraints, domains and partition bounds are left to
/// PostgreSQL. When it refuses a table's statement, that table is written again row by row, to learn which rows it refuses.
/// </summary>
internal static class Attempt
{
    /// <summary>Returns the numbers of the rows that fail. If there are any, the caller must roll the writes back.</summary>
    /// <exception cref="HistoryException">A statement fails for another reason than its rows.</exception>
    public static async Task<List<(TableChanges Changes, long[] Rows, string Reason)>> RunAsync(
        NpgsqlConnection connection, ChangePlan plan, CancellationToken cancellation)
    {
        List<(TableChanges, long[], string)> failures = [];
        foreach (var table in plan.Tables)
        {
            try
            {
                string writes = string.Join(";\n", table.Writes().Select(write => write.Sql));
                await connection.ExecuteAsync(
                    $"SAVEPOINT writes; SELECT {table.Target.OwnersPath};\n{writes};\n{ChangeScript.ResetPath}; RELEASE writes",
                    cancellation);
            }
            catch (PostgresException e) when (e.SqlState[..2] is "22" or "23" or "P0" or "54")
            {
                await connection.ExecuteAsync($"ROLLBACK TO writes; RELEASE writes; {RowByRow(table)}", cancellation);
                failures.AddRange(await connection.RowsAsync(
                    "SELECT array_agg(refused), reason FROM pg_temp.redoubt_write() GROUP BY reason",
                    row => (table, row.GetFieldValue<long[]>(0), row.GetString(1)), cancellation));
            }
            catch (PostgresException e)
            {
                string name = table.Target.Table.Display;
                throw new HistoryException(
                    PlainText.Of($"PostgreSQL refuses to write table {name} ({e.MessageText}), so nothing was changed"),
                    "remove the cause and try again.", e);
            }
        }

        if (failures.Count == 0)
        {
            await connection.ExecuteAsync(ChangeScript.Do(plan.Tables.Select(Outcome.Guard)), cancellation);
        }

        // The checks are skipped if a write has failed, because they would then blame rows that are right.
        foreach (var check in failures.Count == 0 ? plan.Checks : [])
        {
            if (await connection.ScalarAsync<long[]>(
                $"SELECT array_agg(s.n) FROM {check.Changes.Stage} s WHERE {check.Condition}", cancellation) is { } rows)
            {
                failures.Add((check.Changes, rows, check.Reason));
            }
        }

        return failures;
    }

    private static string RowByRow(TableChanges table)
    {
        var loops = table.Writes(oneRow: true).Select(write => $"""
            FOR s IN SELECT * FROM {table.Stage} s WHERE {write.Condition} LOOP
              BEGIN
                {write.Sql};
              EXCEPTION WHEN data_exception OR integrity_constraint_violation OR plpgsql_error OR program_limit_exceeded THEN
                refused := s.n; reason := SQLERRM; RETURN NEXT;
              END;
            END LOOP;
            """);
        return "CREATE OR REPLACE FUNCTION pg_temp.redoubt_write() RETURNS TABLE (refused bigint, reason text) LANGUAGE plpgsql AS "
            + ChangeScript.DollarQuoted($"#variable_conflict use_column\nDECLARE s record; BEGIN PERFORM {table.Target.OwnersPath};\n"
                + $"{string.Join('\n', loops)}\n{ChangeScript.ResetPath}; END");
    }
}
