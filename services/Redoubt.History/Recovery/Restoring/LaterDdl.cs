using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>DDL since the point that has changed which rows a replaced table shows, or what their values mean.</summary>
internal static class LaterDdl
{
    /// <summary>The parents of the tables $1, and the tables that they reference, with the key's columns.</summary>
    private const string Neighbours = """
        SELECT inhparent, NULL::text[] FROM pg_inherits WHERE inhrelid = ANY ($1::oid[]) AND inhparent <> ALL ($1::oid[])
        UNION SELECT confrelid, ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = confrelid AND attnum = ANY (confkey))
        FROM pg_constraint WHERE conrelid = ANY ($1::oid[]) AND contype = 'f' AND conparentid = 0 AND confrelid <> ALL ($2::oid[])
        """;

    /// <summary>The rows of an attached partition would be deleted, and those of a detached one would exist twice.</summary>
    /// <exception cref="HistoryException">A table with rows exists in both states, and is a partition in only one.</exception>
    public static async Task RefuseMovedPartitionsAsync(Sessions sessions, Family then, Family now, CancellationToken cancellation)
    {
        if (now.Root.Kind != 'p')
        {
            return;
        }

        var attached = now.Members.Select(table => table.Oid).Where(oid => !then.Has(oid));
        var detached = then.Members.Select(table => table.Oid).Where(oid => !now.Has(oid) && then.Root.Oid == now.Root.Oid);
        var moves = new[] { (sessions.Past, attached, "attached to"), (sessions.Live, detached, "detached from") };
        foreach (var (outside, oids, verb) in moves)
        {
            foreach (var table in (await TableCatalog.ReadAsync(outside, oids, cancellation)).Values.Where(table => table.HasRows))
            {
                if (await outside.ScalarAsync<bool>($"SELECT EXISTS (TABLE {table.Sql})", cancellation, 0))
                {
                    throw HistoryException.WithRemedies(
                        $"Table {table.Display} has been {verb} {now.Root.Display} since, with its rows; recover each partition alone.");
                }
            }
        }
    }

    /// <summary>Refuses each <see cref="Handover"/>, unless the new table or column is provably no converted copy.</summary>
    /// <remarks>Call it before the past is changed.</remarks>
    public static async Task RefuseHandoversAsync(Sessions sessions, RecoveryPlan plan, IRecoveryHost host, CancellationToken cancellation)
    {
        var created = plan.AllCreated;
        var replaced = plan.AllReplaced.Members.ToDictionary(table => table.Oid);

        // A partitioned table takes the rows itself, whatever its partitions are called.
        var written = plan.Replaced.SelectMany(table => table.Family.Root.Kind == 'p' ? [table.Family.Root] : table.Family.Members);
        var tables = written.Concat(created.Members).Select(table => table.Oid);
        foreach (var (reason, then, now) in await Handover.FindAsync(sessions.Past, sessions.Live, tables, cancellation))
        {
            // NewerColumns proves that a column which was dropped and added again has not been filled.
            bool isAddedAgain = then.Table == now.Table && replaced.TryGetValue(then.Table, out var old) && old.Column(now.Column) is null
                && await new CatalogObject(CatalogObject.Relations, then.Table, then.Column).DescribeAsync(sessions.Live, cancellation)
                    is null;

            // The user has asked for a renamed table by its present name.
            bool isChosen = then.Column == 0 && plan.Schema is null && plan.Replaced.Exists(table => table.Present.Oid == then.Table);
            if (!isAddedAgain && !isChosen && !created.Has(then.Table)
                && !await IsCreatedAgainAsync(sessions, then.Table, now.Table, host, cancellation))
            {
                throw HistoryException.WithRemedies($"Nothing was recovered, because {reason}; that may be a converted copy.");
            }
        }
    }

    /// <summary><c>ALTER TYPE … USING</c> can keep the type and change every value, and no state shows the expression.</summary>
    /// <param name="sessions">Have the two families.</param>
    /// <param name="then">The past one.</param>
    /// <param name="now">The live one.</param>
    /// <param name="named">The transaction of <c>--before</c>. Its own conversion is the mistake that the user takes back.</param>
    /// <param name="only">The past names of the columns that matter; null for all.</param>
    /// <param name="cancellation">Stops it.</param>
    /// <exception cref="HistoryException">A column may have been converted.</exception>
    public static async Task RefuseConvertedAsync(
        Sessions sessions, Family then, Family now, ulong? named, string[]? only, CancellationToken cancellation)
    {
        var pairs = then.Members.Join(now.Members, table => table.Oid, table => table.Oid, (old, table) => (old, table)).ToList();

        // Only a file shows a rewrite. If no partition is left of that time, any altered column counts.
        bool hasFile = pairs.Exists(pair => pair.old.File is not null);
        foreach (var (old, table) in pairs)
        {
            var earlier = hasFile ? old : old with { File = default(FileId) };
            var rewrite = await Rewrite.ReadAsync(sessions.Past, earlier, sessions.Live, table, cancellation);
            var columns = old.Columns.Where(column => only is null || only.Contains(column.Name));
            foreach (var column in columns.Where(column => rewrite.Unknown.Contains(column.Number)))
            {
                var present = table.Column(column.Number)!;
                string? writer = await sessions.Live.ScalarAsync<string>(
                    "SELECT xmin::text FROM pg_attribute WHERE attrelid = $1::oid AND attnum = $2", cancellation,
                    (long)table.Oid, column.Number);
                if (writer != $"{(uint?)named}" || present.Type != column.Type)
                {
                    throw HistoryException.WithRemedies(
                        $"Nothing was recovered, because column {present.Sql} of {now.Root.Display} has changed since and the table was "
                        + "rewritten, as by ALTER TYPE ... USING, so the old values may not fit.");
                }
            }
        }
    }

    /// <summary>The same for the parents that recreated tables return to, and the keys that they reference.</summary>
    /// <remarks>Call it before the past is changed.</remarks>
    public static async Task RefuseConvertedNeighboursAsync(Sessions sessions, RecoveryPlan plan, CancellationToken cancellation)
    {
        foreach (var (oid, only) in await sessions.Past.RowsAsync(
            Neighbours, row => (row.GetFieldValue<uint>(0), row.GetValue(1) as string[]), cancellation,
            plan.AllCreated.Oids, plan.AllTables.Oids))
        {
            var then = await Family.ReadAsync(sessions.Past, oid, cancellation);
            var now = await Family.ReadAsync(sessions.Live, oid, cancellation);
            await RefuseConvertedAsync(sessions, then, now, named: null, only, cancellation);
        }
    }

    /// <summary>Whether a past table is gone, and its live namesake is empty or has never existed beside it.</summary>
    private static async Task<bool> IsCreatedAgainAsync(
        Sessions sessions, uint then, uint now, IRecoveryHost host, CancellationToken cancellation)
    {
        var old = (await Relation.FindAsync(sessions.Past, then, cancellation))!;
        if (await Relation.FindAsync(sessions.Live, then, cancellation) is not null
            || await old.SuccessorAsync(sessions.Live, cancellation) is not { IsTable: true } namesake || namesake.Oid != now)
        {
            return false;
        }

        // The row of a system column is written when the table is created, and not again.
        uint creator = await sessions.Live.ScalarAsync<uint>(
            "SELECT xmin FROM pg_attribute WHERE attrelid = $1::oid AND attnum = -1", cancellation, (long)now);
        return !await sessions.Live.ScalarAsync<bool>($"SELECT EXISTS (TABLE {namesake.Sql})", cancellation, 0)
            || await host.WasGoneBeforeAsync(then, creator, cancellation);
    }
}
