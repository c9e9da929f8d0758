using Redoubt.Control.Values;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Status;

namespace Redoubt.Streaming.Setup;

/// <summary>Waits for the open transactions that have written something. It reports the oldest, and holds no session meanwhile.</summary>
internal sealed class TransactionWait(StreamOptions options, PrimaryServer primary, StreamStatus status)
{
    // The locks alone are one consistent list. The other views only tell whose a transaction is, and may have missed it.
    private const string Open = """
        SELECT l.transactionid::text, coalesce(a.datname, p.database, current_database()) = current_database(), l.pid, p.gid
          FROM pg_locks l
          LEFT JOIN pg_stat_activity a ON a.pid = l.pid
          LEFT JOIN pg_prepared_xacts p ON p.transaction = l.transactionid
         WHERE l.locktype = 'transactionid' AND l.mode = 'ExclusiveLock' AND l.granted
         ORDER BY age(l.transactionid) DESC
        """;

    public async Task WaitAsync(bool inAllDatabases, CancellationToken cancellation)
    {
        HashSet<string?>? awaited = null;
        var pause = options.PollInterval / 32;
        while (true)
        {
            List<string?[]> open;
            await using (var connection = await primary.OpenAsync(cancellation))
            {
                open = await connection.QueryAsync(Open, cancellation);
            }

            awaited ??= [.. open.Where(row => inAllDatabases || row[1] == "t").Select(row => row[0])];
            if (open.Find(row => awaited.Contains(row[0])) is not { } oldest)
            {
                status.WaitFor(null);
                return;
            }

            if (pause >= options.PollInterval / 2)
            {
                string owner = oldest[3] is { } name ? $"prepared as {UserText.Quote(name)}" : $"of process {oldest[2]}";
                status.WaitFor(
                    $"New tables wait for the end of transaction {oldest[0]} ({owner}), which began before they were published.");
            }

            await Task.Delay(pause, cancellation);
            pause = TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, options.PollInterval.Ticks));
        }
    }
}
