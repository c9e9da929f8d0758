using System.Diagnostics;
using Npgsql;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Logical;

/// <summary>Adds the tables that a migration has created on both servers to one database's replication. The schemas must match.</summary>
internal sealed class NewTables(ImportRun run, DatabaseRecord database, NpgsqlConnection source, NpgsqlConnection target)
{
    private const string OfSubscription = "pg_subscription_rel JOIN pg_subscription s ON s.oid = srsubid AND subname = $1";

    private const string Tables = $"""
        SELECT c.oid::regclass::text, (c.oid IN (
          SELECT prrelid FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid AND pubname = $1))::text
        FROM {Scope.Relations} WHERE {Scope.ReplicatedTable}
        """;

    private const string Unfinished = $"""
        SELECT srrelid::regclass::text, pid::text
        FROM {OfSubscription} LEFT JOIN pg_stat_subscription ON (subid, relid) = (srsubid, srrelid)
        WHERE srsubstate NOT IN ('s', 'r')
        """;

    /// <summary>
    /// Adds the new tables. One that is empty on the target is copied, one with the same rows only follows, and any other is an error, as
    /// is one that cannot be published. No row is ever deleted.
    /// </summary>
    /// <returns>Whether there were new tables.</returns>
    public async Task<bool> AddAsync(CancellationToken cancellation)
    {
        var published = (await source.TableAsync(Tables, cancellation, database.Slot)).ToDictionary(row => row[0], row => row[1] == "true");
        var subscribed = (await target.TextsAsync($"SELECT srrelid::regclass::text FROM {OfSubscription}", cancellation, database.Slot))
            .Select(Statements.Plain).ToHashSet();
        await Fence.ExtendAsync(target, cancellation);
        var repeated = await RepeatedAsync(published.Keys, cancellation);
        List<string> tables = [.. published.Keys.Where(t => !published[t] || !subscribed.Contains(Statements.Plain(t))).Union(repeated)];
        if (tables.Count == 0)
        {
            return false;
        }

        // What the slot still has of these tables must pass the worker by, or it would be applied on top of the copy.
        await source.ExecuteAsync("SET lock_timeout = '2s'", cancellation);
        await ChangeAsync("DROP", tables.FindAll(table => published[table]), copies: false, cancellation);
        await Subscriber.AwaitAsync(run, target, database, await Publisher.MarkAsync(source, cancellation), cancellation);
        await Fence.ForgetAsync(target, repeated, cancellation);

        var unfit = await Publisher.UnfitAsync(source, target, cancellation);
        List<string> empty = [], equal = [];
        foreach (string table in tables.Except(unfit.Keys))
        {
            if (!await target.ScalarAsync<bool>($"SELECT EXISTS (SELECT FROM ONLY {table})", cancellation))
            {
                empty.Add(table);
            }
            else if (await IsEqualAsync(table, cancellation))
            {
                equal.Add(table);
            }
        }

        if (run.Record.ClusterIsSource)
        {
            await Publisher.AllowCopyAsync(source, database.Slot, cancellation);
        }

        await ChangeAsync("ADD", equal, copies: false, cancellation);
        await ChangeAsync("ADD", empty, copies: true, cancellation);
        run.Require([.. tables.Except(equal).Except(empty).Select(table => unfit.GetValueOrDefault(table) ?? new(
            Checks.Severity.Blocker, "new-table", database.Name, $"The new table {table} has other rows on the target than on the source.",
            "If the source's are right, delete all on the target, and they are copied."))]);
        return true;
    }

    /// <summary>Waits until the target has copied the new tables, and fails if its workers keep failing.</summary>
    public async Task AwaitAsync(CancellationToken cancellation)
    {
        const int MostAttempts = 3;
        HashSet<(string Table, string Worker)> attempts = [];
        for (var idle = Stopwatch.StartNew(); await target.TableAsync(Unfinished, cancellation, database.Slot) is [var first, ..] all;)
        {
            attempts.UnionWith(all.Where(row => row[1] is not "").Select(row => (row[0], row[1])));
            idle = all.Exists(row => row[1] is not "") ? Stopwatch.StartNew() : idle;
            if (idle.Elapsed > Subscriber.WorkerTimeout || attempts.CountBy(attempt => attempt.Table).Any(one => one.Value > MostAttempts))
            {
                throw new CliException($"The target does not copy the new table {first[0]} of database \"{database.Name}\"",
                    "its server log says why. It needs one more worker and origin, and the source one more slot.");
            }

            await Task.Delay(20, cancellation);
        }
    }

    /// <summary>
    /// Finds the small tables that were written to on the old server and now have the source's rows, because the same write ran on both
    /// servers. An example is a migration tool's list of versions, where the source's insert would stop the worker with a duplicate key.
    /// </summary>
    private async Task<List<string>> RepeatedAsync(IEnumerable<string> tables, CancellationToken cancellation)
    {
        const string IsSmall = "SELECT pg_table_size($1::regclass) < 1024 * 1024";
        List<string> found = [];
        foreach (string table in (await Fence.WrittenAsync(target, cancellation) ?? []).Intersect(tables))
        {
            if (await source.ScalarAsync<bool>(IsSmall, cancellation, table) && await IsEqualAsync(table, cancellation))
            {
                found.Add(table);
                LateWrites.Remove(run, database, table);
                await run.SaveAsync(cancellation);
            }
        }

        return found;
    }

    /// <summary>A change between this and the publishing is lost, and the cutover's comparison of the rows finds that.</summary>
    private async Task<bool> IsEqualAsync(string table, CancellationToken cancellation)
    {
        string sum = $"SELECT concat(count(*), ' ', sum(hashtextextended(ROW(t.*)::text, 0))) FROM ONLY {table} t";
        return await source.ScalarAsync<string>(sum, cancellation) == await target.ScalarAsync<string>(sum, cancellation);
    }

    private async Task ChangeAsync(string verb, List<string> tables, bool copies, CancellationToken cancellation)
    {
        foreach (string table in tables)
        {
            await source.RunAsync($"ALTER PUBLICATION {database.Slot} {verb} TABLE ONLY {table}", cancellation);
        }

        if (tables.Count > 0 || verb == "DROP")
        {
            await target.RunAsync($"ALTER SUBSCRIPTION {database.Slot} REFRESH PUBLICATION WITH (copy_data = {copies})", cancellation);
        }
    }
}
