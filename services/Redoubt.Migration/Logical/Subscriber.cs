using System.Diagnostics;
using Npgsql;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Logical;

/// <summary>Manages the subscription on the side that receives rows. Sessions must be in that database.</summary>
internal static class Subscriber
{
    public const string BypassesPolicies = "(SELECT rolsuper OR rolbypassrls FROM pg_roles WHERE rolname = current_user)";

    /// <summary>PostgreSQL starts a worker that has failed again after 5 s.</summary>
    public static readonly TimeSpan WorkerTimeout = TimeSpan.FromSeconds(17);

    /// <summary>Creates the subscription disabled, which proves that the publisher can be reached. Its slot need not exist yet.</summary>
    public static async Task CreateAsync(NpgsqlConnection subscriber, string name, string conninfo, CancellationToken cancellation)
    {
        await subscriber.RunAsync(
            $"CREATE SUBSCRIPTION {name} CONNECTION {Quote.Literal(conninfo)} PUBLICATION {name} "
            + "WITH (create_slot = false, copy_data = false, enabled = false, streaming = off)",
            cancellation);
        await PassPoliciesAsync(subscriber, name, cancellation);
    }

    /// <summary>From 16 on a worker acts as each table's owner, whom a forced policy stops.</summary>
    public static async Task PassPoliciesAsync(NpgsqlConnection subscriber, string name, CancellationToken cancellation)
    {
        if (subscriber.PostgreSqlVersion.Major >= 16 && await subscriber.ScalarAsync<bool>(
            $"SELECT {BypassesPolicies} AND EXISTS (SELECT FROM pg_class WHERE relforcerowsecurity)", cancellation))
        {
            await subscriber.RunAsync($"ALTER SUBSCRIPTION {name} SET (run_as_owner = true)", cancellation);
        }
    }

    /// <summary>
    /// The statements that drop the subscriptions with a prefix without contacting their publisher; none when there is none.
    /// </summary>
    public static async Task<List<string>> DropStatementsAsync(NpgsqlConnection subscriber, string prefix, CancellationToken cancellation)
    {
        var names = await subscriber.TextsAsync(
            "SELECT subname::text FROM pg_subscription JOIN pg_database d ON d.oid = subdbid "
            + "WHERE datname = current_database() AND starts_with(subname, $1)",
            cancellation, prefix);
        return [.. names.SelectMany(DropStatements)];
    }

    public static string[] DropStatements(string name) =>
        [$"ALTER SUBSCRIPTION {name} DISABLE", $"ALTER SUBSCRIPTION {name} SET (slot_name = NONE)", $"DROP SUBSCRIPTION {name}"];

    public static async Task RemoveAsync(Endpoint side, DatabaseRecord database, CancellationToken cancellation)
    {
        await using var subscriber = await side.OpenIfThereAsync(database.Name, cancellation);
        if (subscriber is not null)
        {
            await subscriber.CommitAsync(await DropStatementsAsync(subscriber, database.Prefix, cancellation), cancellation);
        }
    }

    /// <summary>Waits until the subscriber shows all commits before a marker.</summary>
    /// <exception cref="CliException">Its worker does not stay up.</exception>
    public static async Task AwaitAsync(
        ImportRun run, NpgsqlConnection subscriber, DatabaseRecord database, string marker, CancellationToken cancellation)
    {
        long began = Stopwatch.GetTimestamp(), workerSince = began;
        int worker = 0, changes = 0;
        while (true)
        {
            var (pid, isThere) = (await subscriber.RowsAsync(
                "SELECT coalesce(pid, 0), coalesce(received_lsn >= $2::pg_lsn, false) FROM pg_stat_subscription "
                + "WHERE subname = $1 AND relid IS NULL",
                row => (row.GetInt32(0), row.GetBoolean(1)), cancellation, database.Slot, marker)).FirstOrDefault();
            if (isThere)
            {
                return;
            }

            if (pid != worker)
            {
                worker = pid;
                workerSince = Stopwatch.GetTimestamp();
                changes++;
            }

            if (worker == 0 && (changes > 6 || Stopwatch.GetElapsedTime(workerSince) > WorkerTimeout))
            {
                throw new CliException(Stalled(run, database));
            }

            await Task.Delay(Stopwatch.GetElapsedTime(began).TotalSeconds < 1 ? 5 : 50, cancellation);
        }
    }

    /// <summary>The sentence for a worker that does not stay up.</summary>
    public static string Stalled(ImportRun run, DatabaseRecord database) =>
        $"The target does not apply the changes of database \"{database.Name}\"" + run switch
        {
            { Record.ClusterIsSource: true } => "; its server log says why, such as a row that was inserted on both servers.",
            { Host.WorkerError: { } error } => $": {error.TrimEnd('.')}.",
            _ => $"; check that subscription {database.Slot} is enabled, and that max_logical_replication_workers has a worker for it.",
        };
}
