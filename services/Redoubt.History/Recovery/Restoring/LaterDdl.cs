using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>Refuses a recovery if later DDL has changed which rows a replaced table shows, or what their values mean.</summary>
internal static class LaterDdl
{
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
                        $"Table {table.Display} has been {verb} {now.Root.Display} since, with its rows", "recover each partition alone.");
                }
            }
        }
    }

    /// <summary>Refuses each <see cref="Handover"/>, unless the new table or column is provably not a converted copy.</summary>
    /// <remarks>Call it before the past is changed.</remarks>
    public static async Task RefuseHandoversAsync(Sessions sessions, RecoveryPlan plan, IRecoveryHost host, CancellationToken cancellation)
    {
        var created = plan.AllCreated;
        var replaced = plan.AllReplaced.Members.ToDictionary(table => table.Oid);

        // The rows of a partitioned table are loaded through its root, so the names of its partitions do not matter.
        var written = plan.Replaced.SelectMany(table => table.Family.Root.Kind == 'p' ? [table.Family.Root] : table.Family.Members);
        var tables = written.Concat(created.Members).Select(table => table.Oid);
        foreach (var (reason, then, now) in await Handover.FindAsync(sessions.Past, sessions.Live, tables, cancellation))
        {
            // A column that was dropped and added again is allowed here, because NewerColumns checks that nobody has filled it.
            bool isAddedAgain = then.Table == now.Table && replaced.TryGetValue(then.Table, out var old) && old.Column(now.Column) is null
                && await new CatalogObject(CatalogObject.Relations, then.Table, then.Column).DescribeAsync(sessions.Live, cancellation)
                    is null;

            // The user has asked for a renamed table by its present name, so it does not matter what has its old name.
            bool isChosen = then.Column == 0 && plan.Schema is null && plan.Replaced.Exists(table => table.Present.Oid == then.Table);
            if (!isAddedAgain && !isChosen && !created.Has(then.Table)
                && !await IsCreatedAgainAsync(sessions, then.Table, now.Table, host, cancellation))
            {
                throw HistoryException.WithRemedies($"Nothing was recovered, because {reason}; that may be a converted copy.");
            }
        }
    }

    /// <summary>Refuses a <see cref="Conversion"/> of a replaced table, unless the transaction of <c>--before</c> made it.</summary>
    public static async Task RefuseConvertedAsync(
        Sessions sessions, Family then, Family now, ulong? named, CancellationToken cancellation) => Refuse(
        await Conversion.FindAsync((sessions.Past, then.Members), (sessions.Live, now.Members), named, only: null, cancellation));

    /// <summary>Refuses a conversion of the keys that the plan's tables reference, or of the parents of its dropped tables.</summary>
    /// <remarks>Call it before the past is changed.</remarks>
    public static async Task RefuseConvertedNeighboursAsync(Sessions sessions, RecoveryPlan plan, CancellationToken cancellation)
    {
        var tables = plan.AllTables.Members;
        HashSet<uint> own = [.. tables.Select(table => table.Oid)];
        Refuse(await Conversion.OfReferencedKeysAsync(sessions.Past, sessions.Live, own, restored: own, cancellation));

        // The parents of tables that still exist need no check, because a parent's conversion shows in the table itself.
        var stayed = await TableCatalog.ReadAsync(sessions.Live, own, cancellation);
        var created = plan.AllCreated;
        var parents = tables.Where(table => created.Has(table.Oid) || !stayed.ContainsKey(table.Oid))
            .SelectMany(table => table.Parents.Where(parent => created.Has(table.Oid) ? !created.Has(parent) : !own.Contains(parent)));
        foreach (uint parent in parents.Distinct())
        {
            Refuse(await Conversion.FindAsync(sessions.Past, sessions.Live, parent, only: null, cancellation));
        }
    }

    /// <summary>A partition is loaded before it is attached, so no trigger of its parent sees the rows.</summary>
    /// <remarks>Call it before the past is changed.</remarks>
    public static async Task RefuseNewerTriggersOfParentsAsync(Sessions sessions, RecoveryPlan plan, CancellationToken cancellation)
    {
        var partitions = plan.Created.Select(table => table.Family.Root).Where(table => table.Root != table.Oid);
        foreach (uint oid in partitions.SelectMany(table => table.Parents).Distinct())
        {
            var parent = (await Relation.FindAsync(sessions.Past, oid, cancellation))!;
            if (await parent.SuccessorAsync(sessions.Live, cancellation) is { } live)
            {
                await Suspension.RefuseNewerAsync(sessions.Past, [oid], sessions.Live, [live.Oid], cancellation);
            }
        }
    }

    private static void Refuse(Conversion? conversion)
    {
        if (conversion is not null)
        {
            throw HistoryException.WithRemedies($"Nothing was recovered, because {conversion.Reason}.");
        }
    }

    /// <summary>Whether a past table is gone, and the live table of that name is empty or has never existed beside it.</summary>
    private static async Task<bool> IsCreatedAgainAsync(
        Sessions sessions, uint then, uint now, IRecoveryHost host, CancellationToken cancellation)
    {
        var old = (await Relation.FindAsync(sessions.Past, then, cancellation))!;
        if (await Relation.FindAsync(sessions.Live, then, cancellation) is not null
            || await old.SuccessorAsync(sessions.Live, cancellation) is not { IsTable: true } namesake || namesake.Oid != now)
        {
            return false;
        }

        // The pg_attribute row of a system column is written only when the table is created, so its xmin is the creating transaction.
        uint creator = await sessions.Live.ScalarAsync<uint>(
            "SELECT xmin FROM pg_attribute WHERE attrelid = $1::oid AND attnum = -1", cancellation, (long)now);
        return !await sessions.Live.ScalarAsync<bool>($"SELECT EXISTS (TABLE {namesake.Sql})", cancellation, 0)
            || await host.WasGoneBeforeAsync(then, creator, cancellation);
    }
}
