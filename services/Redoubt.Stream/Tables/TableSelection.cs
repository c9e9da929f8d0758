using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Progress;

namespace Redoubt.Streaming.Tables;

/// <summary>The tables that a definition means in a catalog, and how they differ from a stream's state.</summary>
internal sealed class TableSelection
{
    private readonly StreamDefinition _stream;
    private readonly IReadOnlyList<CatalogTable> _catalog;
    private readonly HashSet<SqlTableName> _names;
    private readonly List<WantedTable> _wanted = [];
    private readonly List<StreamTableReport> _others = [];
    private readonly List<StreamException> _problems = [];

    public TableSelection(StreamDefinition stream, IReadOnlyList<CatalogTable> catalog)
    {
        (_stream, _catalog, _names) = (stream, catalog, [.. stream.Tables.Select(SqlTableName.Parse)]);
        foreach (var name in _names.Except(catalog.Select(table => table.Name)))
        {
            _others.Add(new StreamTableReport { Name = name.ToString(), State = StreamTableStates.Pending });
            _problems.Add(new StreamException(
                StreamReasons.TableMissing,
                $"The table {Show(name)} does not exist in database {UserText.Quote(stream.Database)}; "
                + "create it, or remove it from the stream's tables."));
        }

        var byOid = catalog.DistinctBy(table => table.Oid).ToDictionary(table => table.Oid);
        var byTopic = new Dictionary<string, WantedTable>(StringComparer.Ordinal);
        foreach (var table in catalog.DistinctBy(table => table.Oid).Where(table => table.Kind != 'p'))
        {
            var ancestors = new List<SqlTableName>();
            for (uint oid = table.Parent; byOid.TryGetValue(oid, out var parent); oid = parent.Parent)
            {
                ancestors.Add(parent.Name);
            }

            if (IsNamed(table.Name, ancestors))
            {
                Consider(new WantedTable(table, TopicNames.Of(stream.TopicPrefix, table.Name.Schema, table.Name.Name), ancestors), byTopic);
            }
        }
    }

    /// <summary>Why the stream cannot go on with these tables; null: it can.</summary>
    public StreamException? ProblemIn(StreamState state)
    {
        if (_problems.Count > 0)
        {
            return _problems[0];
        }

        var removed = _wanted.Find(wanted => wanted.Table.IsFiltered || (wanted.Table.Membership == 0
            && state.Tables.GetValueOrDefault(wanted.Topic) is { IsRetired: false, IsLeaving: false } known
            && known.Oid == wanted.Table.Oid));
        return removed is null ? null : new StreamException(
            StreamReasons.SlotLost,
            $"Somebody has removed the table {Show(removed.Table.Name)} from the publication {_stream.Slot}, or has filtered it there; "
            + "add it again without a filter, and its topic gets a truncate event and a new snapshot.");
    }

    /// <summary>Tables that need a snapshot, and whose topic and OID are free for it.</summary>
    public List<WantedTable> NewIn(StreamState state)
    {
        var oids = state.Live.Select(table => table.Oid).ToHashSet();
        var topics = state.Live.Select(table => TopicNames.CollisionKey(table.Topic)).ToHashSet(StringComparer.Ordinal);
        return _wanted.FindAll(wanted => !oids.Contains(wanted.Table.Oid) && !topics.Contains(TopicNames.CollisionKey(wanted.Topic)));
    }

    /// <summary>Tables that were dropped, renamed or unpublished. Their changes up to then must still go out.</summary>
    public List<TableState> EndedIn(StreamState state)
    {
        var continued = _wanted.Where(wanted => wanted.Continues(state.Tables.GetValueOrDefault(wanted.Topic)))
            .Select(wanted => wanted.Topic).ToHashSet(StringComparer.Ordinal);
        return [.. state.Live.Where(table => !continued.Contains(table.Topic))];
    }

    /// <summary>Tables that the user has taken out of the definition. Nothing more is sent of them.</summary>
    public List<TableState> RemovedIn(StreamState state) => EndedIn(state).FindAll(table => !IsNamed(table.Table, table.Ancestors));

    /// <summary>Tables to take out of the publication: the unsafe ones, and those that nobody needs.</summary>
    public List<CatalogTable> SurplusIn(StreamState state)
    {
        var needed = state.Live.Select(table => table.Oid).Concat(_wanted.Select(wanted => wanted.Table.Oid)).ToHashSet();
        return [.. _catalog.Where(table => table.Membership != 0 && (table.IsUnsafe || !needed.Contains(table.Oid)))];
    }

    /// <param name="state">The destination's.</param>
    /// <param name="wait">What pending tables wait for.</param>
    public IReadOnlyList<StreamTableReport> Report(StreamState state, string? wait) =>
    [
        .. _wanted.Select(wanted => Report(wanted, state.Tables.GetValueOrDefault(wanted.Topic), wait)).Concat(_others)
            .OrderBy(table => table.Name, StringComparer.Ordinal),
    ];

    private static StreamTableReport Report(WantedTable wanted, TableState? state, string? wait)
    {
        var report = new StreamTableReport { Name = wanted.Table.Name.ToString(), Topic = wanted.Topic, State = StreamStates.Streaming };
        return !wanted.Continues(state) ? report with { State = StreamTableStates.Pending, Message = wait }
            : state!.Ranges.Count == 0 ? report
            : report with
            {
                State = StreamStates.Snapshotting,
                Message = $"{state.Blocks - state.BlocksLeft} of {state.Blocks} blocks are sent.",
            };
    }

    private static string Show(SqlTableName name) => UserText.Quote(name.ToString());

    private bool IsNamed(SqlTableName name, IReadOnlyList<SqlTableName> ancestors) =>
        _names.Count == 0 || _names.Contains(name) || ancestors.Any(_names.Contains);

    private void Consider(WantedTable wanted, Dictionary<string, WantedTable> byTopic)
    {
        var table = wanted.Table;
        string? unlogged = table.Kind switch
        {
            'v' or 'm' => "is a view, which has no changes of its own",
            'f' => "is a foreign table, whose changes are not in the WAL",
            _ => table.IsUnlogged ? "is unlogged, so its changes are not in the WAL" : null,
        };
        if (_names.Count == 0 && (unlogged is not null || table.IsOfExtension))
        {
            if (table.Kind is not ('v' or 'm'))
            {
                string why = unlogged ?? "belongs to an extension, and is published only if the stream names it";
                _others.Add(
                    new StreamTableReport { Name = table.Name.ToString(), State = StreamTableStates.Excluded, Message = $"It {why}." });
            }

            return;
        }

        _wanted.Add(wanted);
        string leaveOut = _names.Count == 0 ? "name the stream's tables without it" : "remove it from the stream's tables";
        string key = TopicNames.CollisionKey(wanted.Topic);
        string? problem = unlogged is not null ? $"{unlogged}; {leaveOut}"
            : !table.HasIdentity ? $"has no replica identity; give it a primary key or REPLICA IDENTITY FULL, or {leaveOut}"
            : table.HasGeneratedIdentity
                ? $"has a generated column in its replica identity that PostgreSQL cannot publish; change the identity, or {leaveOut}"
            : !byTopic.TryAdd(key, wanted)
                ? $"and the table {Show(byTopic[key].Table.Name)} would share the topic {wanted.Topic}; rename one, or {leaveOut}"
            : null;
        if (problem is not null)
        {
            string reason = unlogged is null && !table.HasIdentity ? StreamReasons.NoReplicaIdentity : StreamReasons.TableUnsupported;
            _problems.Add(new StreamException(reason, $"The table {Show(table.Name)} {problem}."));
        }
    }
}
