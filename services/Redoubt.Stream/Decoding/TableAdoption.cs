using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Tables;
using Redoubt.Wal;

namespace Redoubt.Streaming.Decoding;

/// <summary>
/// Finds the topic of a change by the names that its table and that table's ancestors had at the time. A table that does not feed that
/// topic yet is adopted: it gets an entry at once, and its snapshot follows. So no change waits for a look at the catalog.
/// </summary>
/// <param name="destination">Has the entries. An adoption is committed before its first change.</param>
/// <param name="decoder">A session on the decoder, whose catalog is no older than any change.</param>
internal sealed class TableAdoption(StreamDefinition stream, Destination destination, NpgsqlConnection decoder, ILogger logger)
{
    private readonly TableNames _names = new(stream.Tables);
    private readonly List<SqlTableName> _watched = TableFilter.Watched(stream);
    private readonly SnapshotRequests _requests = new(stream);

    /// <summary>Returns the entry of the stream's state under which the change is published, and adopts the table if necessary.</summary>
    /// <param name="relation">The table at the time of the change.</param>
    /// <param name="live">The table's entry so far, or null if it has none.</param>
    /// <param name="describe">Gives the table's shape for a new entry.</param>
    /// <returns>Null if the change is not the stream's, or a requested snapshot replaces it.</returns>
    /// <exception cref="StreamException">The destination refuses the topic.</exception>
    public async Task<TableState?> EntryAsync(
        RelationMessage relation, TableState? live, Lsn commit, Func<Task<TableShape>> describe, CancellationToken cancellation)
    {
        var chain = ChainOf(relation);

        // The chain runs from the table up to its root. Find the highest table in it that the stream's table list covers.
        int top = chain.FindLastIndex(link => _names.Means(link.Name));
        if (top < 0)
        {
            if (live is not null)
            {
                await destination.CommitAsync(null, state => state.Retire([live], stream), cancellation);
            }

            return null;
        }

        // The owner is the table after which the topic is named: that highest table, or else the changed table itself.
        var ownerChain = stream.PublishViaPartitionRoot ? chain[top..] : chain;
        var owner = ownerChain[0];
        uint? root = owner.Oid == relation.Id ? null : owner.Oid;
        var known = destination.State;

        // The usual case: the table already feeds the right topic.
        if (live is not null && (live.Table, live.Root) == (chain[0].Name, root) && known.Tables[live.Topic].Table == owner.Name)
        {
            // The entry gets its new ancestors only once the table list is in effect. Until then, IsInScope needs the former names.
            if (_names.HasNewBearer(live, relation.Ancestors) && known.Position!.Scope?.SequenceEqual(stream.Tables) == true)
            {
                await destination.CommitAsync(null, state => state.Change([live], table => table.Under(chain[1..])), cancellation);
            }

            return live;
        }

        if (!IsInScope(chain, known))
        {
            return null;
        }

        var owners = known.Live.Where(table => table.Root is null).Select(table => table.Table).Append(owner.Name).Distinct();
        string topic = TopicChoice.For(stream, known, [.. owners])[owner.Name];
        var earlier = known.Tables.GetValueOrDefault(topic);
        if (IsReplaced(earlier, owner.Oid) || await IsOfExtensionAsync(owner.Oid, cancellation))
        {
            return null;
        }

        var entry = await NewEntryAsync(chain, topic, root, commit, cancellation);
        var shape = await describe();
        bool needsSnapshot = entry.IsLeaving || !Matches(entry.Layout, shape);
        entry = entry with { Key = [.. shape.KeyForms(stream.IncludeSchema)], IsLeaving = needsSnapshot };
        List<TableState> added = [entry];

        // Unless the table is a partition that joins its root's live topic, the topic also needs an entry for its new owner.
        if (root is null || earlier is not { IsRetired: false } || earlier.Oid != root)
        {
            if (await destination.ObstacleAsync([topic], cancellation) is { } obstacle)
            {
                throw new StreamException(obstacle.Reason, $"{obstacle.Message} A rename does not help, as the table has changes already.");
            }

            var first = root is null ? entry : await NewEntryAsync(ownerChain, topic, null, commit, cancellation);
            added = root is null ? [Succeeding(first, earlier)] : [Succeeding(first, earlier), entry];
        }

        await destination.CommitAsync(null, state => state.Plan(added, stream), cancellation);
        logger.TableAdopted(UserText.Quote(entry.Table.ToString()), topic, commit);
        return added[^1];
    }

    /// <summary>Whether the table list in effect covers the table, under its name or the one that it had before a rename.</summary>
    private static bool IsInScope(List<NamedRelation> chain, StreamState state)
    {
        if (state.Position!.Scope is not { } scope)
        {
            return false;
        }

        var names = new TableNames(scope);
        return chain.Exists(link => names.Means(link.Name))
            || chain.Select(link => link.Oid).Any(names.BearersIn(state.Tables.Values).ContainsKey);
    }

    /// <summary>
    /// Whether the layout, which is later than the first change, fits that change. In between, the table may have got its key, or a
    /// published column with values, as by <c>DROP EXPRESSION</c>.
    /// </summary>
    private static bool Matches(TableLayout? layout, TableShape shape) =>
        layout is not null && layout.Columns.Count == shape.Columns.Count
        && layout.Columns.Where(column => column.IsKey).Select(column => column.Name)
            .SequenceEqual(shape.Columns.Where(column => column.IsKey).Select(column => column.Name));

    /// <summary>
    /// The entry of a topic's new owner. A topic with earlier events needs a truncate event and a snapshot. The same table keeps its
    /// requests, hold and gap.
    /// </summary>
    private static TableState Succeeding(TableState owner, TableState? earlier) => earlier switch
    {
        null => owner,
        _ when earlier.Oid != owner.Oid => owner with { IsLeaving = true },
        _ => owner with { IsLeaving = true, Requests = earlier.Requests, Hold = earlier.Hold, HasGap = earlier.HasGap },
    };

    /// <summary>
    /// The table, followed by its ancestors. If none of them has a listed name, a renamed one appears under its former listed name, until
    /// another table takes that name.
    /// </summary>
    private List<NamedRelation> ChainOf(RelationMessage relation)
    {
        List<NamedRelation> chain = [new(relation.Id, new SqlTableName(relation.Schema, relation.Name)), .. relation.Ancestors];
        if (chain.Exists(link => _names.Means(link.Name)))
        {
            return chain;
        }

        var bearers = _names.BearersIn(destination.State.Live);
        var taken = _watched.Zip(relation.Holders).Where(pair => pair.Second != 0).Select(pair => pair.First).ToHashSet();
        return chain.ConvertAll(link =>
            bearers.TryGetValue(link.Oid, out var name) && !taken.Contains(name) ? link with { Name = name } : link);
    }

    /// <summary>Whether the table was retired after a failed event, and a requested snapshot will replace its changes.</summary>
    private bool IsReplaced(TableState? owner, uint oid) =>
        owner is { IsRetired: true, Hold: not null } && owner.Oid == oid && _requests.IsDue(owner, owner.Ancestors);

    /// <summary>Whether the table belongs to an extension. A stream of all tables leaves such tables out.</summary>
    private async Task<bool> IsOfExtensionAsync(uint oid, CancellationToken cancellation) =>
        _names.MeansAll && await Catalog.TablesAsync(decoder, stream, cancellation, oid) is [{ IsOfExtension: true }, ..];

    /// <summary>The entry of a newly adopted table, which is the first link of <paramref name="chain"/>.</summary>
    private async Task<TableState> NewEntryAsync(
        List<NamedRelation> chain, string topic, uint? root, Lsn commit, CancellationToken cancellation)
    {
        var layout = await Layouts.ReadAsync(decoder, chain[0].Oid, cancellation);
        var ancestors = chain[1..].ConvertAll(ancestor => ancestor.Name);
        return new TableState
        {
            Topic = topic,
            Oid = chain[0].Oid,
            Table = chain[0].Name,
            Ancestors = ancestors,
            AncestorOids = ancestors.Count == 0 ? null : chain[1..].ConvertAll(ancestor => ancestor.Oid),
            Membership = 0,
            Since = commit,
            NetRows = 0,
            Layout = layout,
            IsLeaving = layout is null || !IsUnmigrated(layout),
            Requests = _requests.For(chain[0].Name, ancestors),
            Root = root,
        };
    }

    /// <summary>
    /// Whether the layout shows no trace of a migration. The layout was read after the table's first change, so its enum and composite
    /// types are trusted only if the snapshot of some table has seen the same versions.
    /// </summary>
    private bool IsUnmigrated(TableLayout layout) =>
        layout.Dropped == 0 && !layout.Columns.Any(column => column.HasMissing)
        && layout.Types.Keys.All(type => destination.State.Live.Any(table =>
            !table.IsAdopted && table.Layout?.Types.ContainsKey(type) == true && table.NewLabels?.ContainsKey(type) != true));
}
