using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Processes;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Progress;

namespace Redoubt.Streaming.Tables;

/// <summary>
/// Selects the tables of a catalog that a stream's definition covers, and compares them with the stream's state. A covered table is wanted
/// (it feeds a topic), held (it has a problem and gets no snapshot until that is fixed), or excluded (a stream of all tables leaves it
/// out). The members of a topic are its owner, followed by the partitions that feed it.
/// </summary>
internal sealed class TableSelection
{
    private readonly StreamDefinition _stream;
    private readonly IReadOnlyList<CatalogTable> _catalog;
    private readonly TableNames _names;
    private readonly SnapshotRequests _requests;
    private readonly List<WantedTable> _wanted;

    /// <summary>The tables of the topics that are held.</summary>
    private readonly List<WantedTable> _waiting;
    private readonly List<StreamTableReport> _others = [];
    private readonly List<HeldTable> _held = [];

    /// <summary>The flaws of tables that a stream of all tables excludes although a user could expect them.</summary>
    private readonly List<TableFlaw> _flaws = [];

    /// <param name="state">Tells which topics are taken, and which tables have consumers; null: the stream has not begun.</param>
    /// <param name="refused">The topics that the destination does not take, and why.</param>
    public TableSelection(
        StreamDefinition stream, IReadOnlyList<CatalogTable> catalog, StreamState? state = null,
        IReadOnlyDictionary<string, StreamException>? refused = null)
    {
        state ??= StreamState.Empty;
        _stream = stream;
        _names = new TableNames(stream.Tables);
        _requests = new SnapshotRequests(stream);
        _catalog = catalog = _names.Follow(catalog, state);
        foreach (var name in _names.Listed.Except(catalog.Select(table => table.Name)))
        {
            _held.Add(new HeldTable(
                name,
                StreamReasons.TableMissing,
                $"The table {Show(name)} does not exist in database {UserText.Quote(stream.Database)}; "
                + "create it, or remove it from the stream's tables."));
        }

        var byOid = catalog.DistinctBy(table => table.Oid).ToDictionary(table => table.Oid);
        var published = state.Tables.Values.Select(table => table.Table).ToHashSet();
        var live = state.Live.Where(table => !table.IsAdopted).Select(table => (table.Oid, table.Root)).ToHashSet();
        var named = catalog.DistinctBy(table => table.Oid).Select(table => Named(table, byOid, published)).OfType<WantedTable>().ToList();

        // Group the covered tables by topic, with the owner first, and drop the groups that a flaw holds or excludes.
        List<List<WantedTable>> topics =
        [
            .. named.GroupBy(wanted => wanted.Root ?? wanted.Table.Oid, (_, members) => members.OrderBy(member => member.Root).ToList())
                .Select(members => WithoutFlawedNewcomers(members, live))
                .Where(members => Accept(members, published.Contains(members[0].Table.Name))),
        ];
        var chosen = TopicChoice.For(stream, state, topics.ConvertAll(members => members[0].Table.Name));
        topics = topics.ConvertAll(members => members.ConvertAll(member => member with { Topic = chosen[members[0].Table.Name] }));
        _held.AddRange(topics.Select(members => HoldOf(members, state, refused)).OfType<HeldTable>());
        var held = _held.Select(table => table.Name).ToHashSet();
        _wanted = [.. topics.Where(members => !held.Contains(members[0].Table.Name)).SelectMany(members => members)];
        _waiting = named.FindAll(table => held.Contains(table.Table.Name) || (table.Root is { } root && held.Contains(byOid[root].Name)));
    }

    /// <summary>The table that owns a topic comes before its partitions.</summary>
    public IReadOnlyList<WantedTable> Wanted => _wanted;

    /// <summary>Tables that are not <see cref="Wanted"/>, and so get no snapshot.</summary>
    public IReadOnlyList<HeldTable> Held => _held;

    /// <summary>
    /// The error that keeps a new stream from beginning, or null. It is strict, because the user is present to fix the tables.
    /// </summary>
    public StreamException? Refusal
    {
        get
        {
            var keyless = _wanted.Where(wanted => LacksIdentity(wanted.Table)).Select(wanted => TableFlaw.NoIdentity(wanted.Table.Name));
            var first = _held.Concat(_flaws.Concat(keyless).Select(flaw => HeldFor(flaw.Table, flaw))).FirstOrDefault();
            return first is null ? null : new(first.Reason, first.Message);
        }
    }

    /// <summary>A sentence about the held tables, or else about those excluded for a flaw; null: there are none.</summary>
    public string? Notice => (_held, _flaws) switch
    {
        ([var first, ..], _) => $"It holds {Plural.Of(_held.Count, "table")}. {first.Message}",
        (_, [var flaw, ..]) => $"It excludes {Plural.Of(_flaws.Count, "table")}: {Show(flaw.Table)} {flaw.Cause}.",
        _ => null,
    };

    /// <summary>Tables that need a snapshot, and whose topic and OID are free for it.</summary>
    /// <param name="due">The topics of <see cref="StaleIn"/> that may get their new snapshot now.</param>
    public List<WantedTable> NewIn(StreamState state, IReadOnlySet<string>? due = null)
    {
        var (ended, stale) = (EndedIn(state), StaleIn(state));

        // A topic waits while an ended table still sends its last changes under the same topic or OID.
        var busyOids = ended.Select(table => table.Oid).ToHashSet();
        var busyTopics = ended.Select(table => TopicNames.CollisionKey(table.Topic)).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. _wanted.GroupBy(wanted => wanted.Topic)
                .Where(topic => !busyTopics.Contains(TopicNames.CollisionKey(topic.Key)))
                .Where(topic => !topic.Any(member => busyOids.Contains(member.Table.Oid)))
                .Where(topic => !stale.Contains(topic.Key) || due?.Contains(topic.Key) == true)
                .SelectMany(topic => topic.Where(member => stale.Contains(topic.Key) || member.EntryIn(state) is null)
                    .Take(TableState.MostParts)),
        ];
    }

    /// <summary>The topics whose changes continue, but which need a new snapshot after a migration or on request.</summary>
    public HashSet<string> StaleIn(StreamState state) =>
    [
        .. _wanted.Where(wanted => wanted.EntryIn(state) is { } entry && (entry.IsLeaving || _requests.IsDue(entry, wanted.Ancestors)))
            .Select(wanted => wanted.Topic),
    ];

    /// <summary>Tables that were dropped, renamed, detached or taken out of the publication. Their changes must still go out.</summary>
    public List<TableState> EndedIn(StreamState state)
    {
        var continued = _wanted.Select(wanted => (wanted.LiveIn(state) is { IsAdopted: true } entry ? entry : wanted.EntryIn(state))?.Id)
            .ToHashSet(StringComparer.Ordinal);
        var waiting = _waiting.Select(table => (table.Table.Oid, table.Table.Name, table.Root)).ToHashSet();
        return [.. state.Live.Where(table => !continued.Contains(table.Id) && !waiting.Contains((table.Oid, table.Table, table.Root)))];
    }

    /// <summary>
    /// The partitions that stay in their topic, but have a listed ancestor that their entry lacks; each with its current ancestors.
    /// </summary>
    public List<(TableState Entry, List<NamedRelation> Ancestors)> MovedIn(StreamState state) =>
    [
        .. from wanted in _wanted
           where wanted.Ancestors.Count > 0
           let entry = wanted.LiveIn(state)
           let ancestors = wanted.AncestorOids.Zip(wanted.Ancestors, (oid, name) => new NamedRelation(oid, name)).ToList()
           where entry is not null && _names.HasNewBearer(entry, ancestors)
           select (entry, ancestors),
    ];

    /// <summary>Tables that the user has taken out of the definition. Nothing more is sent of them.</summary>
    public List<TableState> RemovedIn(StreamState state) => EndedIn(state).FindAll(table => !IsNamed(table.Table, table.Ancestors));

    /// <summary>Tables to take out of the publication, since nobody needs them.</summary>
    public List<CatalogTable> SurplusIn(StreamState state)
    {
        var needed = state.Live.Select(table => table.Oid).Concat(_wanted.Select(wanted => wanted.Table.Oid)).ToHashSet();
        return [.. _catalog.Where(table => table.Membership != 0 && !needed.Contains(table.Oid))];
    }

    /// <param name="wait">What pending tables wait for.</param>
    public IReadOnlyList<StreamTableReport> Report(StreamState state, string? wait)
    {
        var stale = StaleIn(state);
        var topics = _wanted.GroupBy(wanted => wanted.Topic).Select(topic =>
        {
            var report = new StreamTableReport { Name = $"{topic.First().Table.Name}", Topic = topic.Key, State = StreamStates.Streaming };
            report = topic.First().Table.RenamedTo is { } name ? report with { Message = $"It is now called {Show(name)}." } : report;
            var entries = topic.Select(wanted => wanted.EntryIn(state)).OfType<TableState>().ToList();
            var (blocks, left) = (entries.Sum(entry => entry.Blocks), entries.Sum(entry => entry.BlocksLeft));
            string? why = stale.Contains(topic.Key) ? "It gets a new snapshot." : null;
            return topic.First().Table.Kind switch
            {
                _ when why is not null || entries.Count < topic.Count() =>
                    report with { State = StreamTableStates.Pending, Message = wait ?? why },
                'p' when !_stream.PublishViaPartitionRoot =>
                    report with { Message = "It is partitioned, so its rows are in the topics of its partitions." },
                _ when entries.TrueForAll(entry => entry.Ranges.Count == 0) => report,
                _ => report with { State = StreamStates.Snapshotting, Message = $"{blocks - left} of {blocks} blocks are sent." },
            };
        });
        var unknown = _requests.Unknown(_wanted, state)
            .Select(name => Excluded(name, "A snapshot of it is requested, but it is no table of the stream."));
        var held = _held.Select(table =>
            new StreamTableReport { Name = $"{table.Name}", State = StreamTableStates.Held, Message = $"{table.Reason}: {table.Message}" });
        var all = topics.Concat(held).Concat(_others).Concat(unknown);
        return [.. all.DistinctBy(table => table.Name).OrderBy(table => table.Name, StringComparer.Ordinal)];
    }

    private static StreamTableReport Excluded(SqlTableName name, string why) =>
        new() { Name = name.ToString(), State = StreamTableStates.Excluded, Message = why };

    private static string Show(SqlTableName name) => UserText.Quote(name.ToString());

    private static bool LacksIdentity(CatalogTable table) => table is { Kind: 'r', HasIdentity: false };

    private bool IsNamed(SqlTableName name, IEnumerable<SqlTableName> ancestors) => _names.Means(name) || ancestors.Any(_names.Means);

    /// <summary>Why the destination or the events so far prevent a topic's next snapshot; null if nothing does.</summary>
    private HeldTable? HoldOf(List<WantedTable> members, StreamState state, IReadOnlyDictionary<string, StreamException>? refused)
    {
        var owner = members[0];
        if (refused?.GetValueOrDefault(owner.Topic) is { } refusal)
        {
            return new(owner.Table.Name, refusal.Reason, refusal.Message);
        }

        if (state.Tables.GetValueOrDefault(owner.Topic) is not { } entry || entry.Oid != owner.Table.Oid
            || _requests.IsDue(entry, owner.Ancestors))
        {
            return null;
        }

        if (entry.Hold is { } hold && hold.AppliesTo(_stream))
        {
            return new(owner.Table.Name, hold.Reason, $"{hold.Message} If it stays held, request a new snapshot of the table.");
        }

        if (_stream.SkipTruncates && (entry.HasGap || entry.Until is not null))
        {
            return new(
                owner.Table.Name,
                HeldTable.ChangesMissed,
                $"The table {Show(owner.Table.Name)} was not published for a while, and without a truncate event its consumers keep "
                + "the rows that were deleted then; empty their copy and request a new snapshot of it, or stop skipping truncates.");
        }

        // Hold a table without a replica identity if it has had an update or a delete, or has had a key before. It would need a new
        // snapshot after each update, or another one as soon as its key is back.
        var keyless = members.Find(member =>
            LacksIdentity(member.Table) && member.LiveIn(state) is { LacksOldRows: true } or { Key.Count: > 0 });
        return keyless is null ? null : HeldFor(owner.Table.Name, TableFlaw.NoIdentity(keyless.Table.Name));
    }

    /// <summary>The table with its ancestors and its root, if the definition covers it.</summary>
    /// <returns>A table whose topic is not chosen yet, or null.</returns>
    private WantedTable? Named(CatalogTable table, Dictionary<uint, CatalogTable> byOid, HashSet<SqlTableName> published)
    {
        var ancestors = new List<CatalogTable>();
        for (uint oid = table.Parent; byOid.TryGetValue(oid, out var parent); oid = parent.Parent)
        {
            ancestors.Add(parent);
        }

        var names = ancestors.ConvertAll(ancestor => ancestor.Name);
        var root = _stream.PublishViaPartitionRoot ? ancestors.FindLast(ancestor => IsNamed(ancestor.Name, [])) : null;

        // A partitioned table counts if it is the root that owns a topic. Without root topics, it counts only if an earlier table had its
        // name: it has no rows of its own, so its snapshot then empties that table's topic.
        bool isOfTopic = table.Kind != 'p' || (_stream.PublishViaPartitionRoot ? root is null : published.Contains(table.Name));
        return isOfTopic && IsNamed(table.Name, names)
            ? new WantedTable(table, "", names, root?.Oid) { AncestorOids = ancestors.ConvertAll(ancestor => ancestor.Oid) }
            : null;
    }

    /// <summary>A new partition with a flaw is held alone, so that its root's topic goes on and needs no new snapshot.</summary>
    private List<WantedTable> WithoutFlawedNewcomers(List<WantedTable> members, HashSet<(uint Oid, uint? Root)> live)
    {
        var owner = members[0].Table;
        var flaws = members.Where(member => live.Contains((owner.Oid, null)) && !live.Contains((member.Table.Oid, member.Root)))
            .Select(member => TableFlaw.Of(member.Table, owner)).OfType<TableFlaw>().ToList();
        _held.AddRange(flaws.Select(flaw => HeldFor(flaw.Table, flaw)));
        return members.FindAll(member => !flaws.Exists(flaw => flaw.Table == member.Table.Name));
    }

    /// <summary>
    /// Decides what a flaw does to a topic. It holds a table that the list names or that has had events. Any other table is only excluded,
    /// so that a scratch table raises no alert.
    /// </summary>
    /// <param name="members">The tables of one topic, its owner first.</param>
    /// <param name="isPublished">Whether a table of the owner's name has had events.</param>
    /// <returns>False when they are excluded or held.</returns>
    private bool Accept(List<WantedTable> members, bool isPublished)
    {
        var owner = members[0].Table;
        var flaw = members.Select(member => TableFlaw.Of(member.Table, owner)).FirstOrDefault(found => found is not null);

        // A flaw without a remedy is in the nature of the relation, as with a view.
        bool isNeverLogged = flaw is { Remedy: null } && owner.Kind != 'p';
        if (_names.MeansAll && ((isNeverLogged && !(isPublished && owner.Kind == 'r')) || owner.IsOfExtension))
        {
            if (owner.Kind is not ('v' or 'm'))
            {
                string why = isNeverLogged ? flaw!.Cause : "belongs to an extension, and is published only if the stream names it";
                _others.Add(Excluded(owner.Name, $"It {why}."));
            }

            return false;
        }

        if (flaw is not null && _names.MeansAll && !isPublished)
        {
            string subject = flaw.Table == owner.Name ? "It" : $"Its partition {Show(flaw.Table)}";
            _others.Add(Excluded(owner.Name, $"{subject} {flaw.Cause}{(flaw.Remedy is null ? "" : $"; to publish it, {flaw.Remedy}")}."));
            _flaws.Add(flaw);
            return false;
        }

        if (flaw is not null)
        {
            _held.Add(HeldFor(owner.Name, flaw));
        }

        return flaw is null;
    }

    private HeldTable HeldFor(SqlTableName table, TableFlaw flaw) => new(
        table,
        flaw.Reason,
        $"The table {Show(flaw.Table)} {flaw.Cause}; {(flaw.Remedy is null ? "" : $"{flaw.Remedy}, or ")}"
        + (_names.MeansAll ? "name the stream's tables without it." : "remove it from the stream's tables."));
}
