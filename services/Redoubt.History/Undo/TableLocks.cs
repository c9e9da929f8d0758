using System.Diagnostics;
using Npgsql;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>
/// Begins the undo's transaction and takes its locks. Writers queue behind a waiting lock, so each wait is short. While the undo holds a
/// lock it gives up sooner than the default <c>deadlock_timeout</c>, so that a deadlock costs it an attempt and the application nothing.
/// </summary>
internal static class TableLocks
{
    /// <param name="connection">A session that is not in a transaction.</param>
    /// <param name="plan">Its tables are locked, and its suspension begins.</param>
    /// <exception cref="HistoryException">The locks were not granted in time.</exception>
    public static async Task BeginAsync(
        NpgsqlConnection connection, ChangePlan plan, string guard, TimeSpan wait, CancellationToken cancellation)
    {
        List<TableChanges> order = [.. plan.Tables];
        var clock = Stopwatch.StartNew();
        while (true)
        {
            TableChanges? wanted = null;
            try
            {
                long first = (long)Math.Clamp(wait.TotalMilliseconds, 1, 3000);
                await connection.ExecuteAsync(
                    $"BEGIN; SET LOCAL deadlock_timeout = '50ms'; SET LOCAL lock_timeout = {first}", cancellation);
                foreach (var table in order)
                {
                    wanted = table;
                    await connection.ExecuteAsync($"{ChangePlan.Lock(table)}; SET LOCAL lock_timeout = '500ms'", cancellation);
                }

                wanted = null;
                await connection.ExecuteAsync(
                    string.Join(";\n", [ChangeScript.Do(guard), Outcome.Create, .. plan.Suspension.Begin]), cancellation);
                await connection.ExecuteAsync($"SET LOCAL lock_timeout = {Math.Max(1, (long)wait.TotalMilliseconds)}", cancellation);
                return;
            }
            catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected)
            {
                await connection.ExecuteAsync("ROLLBACK", cancellation);
                if (clock.Elapsed >= wait)
                {
                    string tables = string.Join(", ", (wanted is null ? order.Take(5) : [wanted]).Select(t => t.Target.Table.Display));
                    throw new HistoryException(
                        PlainText.Of($"Other transactions have kept {tables} locked for {wait.TotalSeconds:0} s, so nothing was changed"),
                        "end them (see pg_locks) and try again.", e);
                }

                // The table that was busy comes first next time, which approaches the order of the application's own transactions.
                order = [.. order.OrderBy(table => table != wanted)];
                await Task.Delay(Random.Shared.Next(10, e.SqlState == PostgresErrorCodes.DeadlockDetected ? 50 : 500), cancellation);
            }
        }
    }
}
