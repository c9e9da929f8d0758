using System.Text.Json.Serialization;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Wal;

namespace Redoubt.Streaming.Progress;

/// <summary>
/// The stored entry of the table that feeds a topic, or fed it last. A partitioned table with a topic has no rows and no changes; each of
/// its partitions has an entry with a <see cref="Root"/> for as long as it feeds that topic.
/// </summary>
internal sealed record TableState
{
    /// <summary>The number of parts that <see cref="FirstIndex"/> can distinguish.</summary>
    public const int MostParts = 1 << (63 - RowBits);

    /// <summary>The width of a <c>ctid</c>.</summary>
    private const int RowBits = 32 + BlockRange.ItemBits;

    public required string Topic { get; init; }

    /// <summary>Identifies the table's changes, also after a rename.</summary>
    public required uint Oid { get; init; }

    public required SqlTableName Table { get; init; }

    /// <summary>The partitioned tables that it is a partition of.</summary>
    public IReadOnlyList<SqlTableName> Ancestors { get; init => field = value ?? []; } = [];

    /// <summary>The OIDs of <see cref="Ancestors"/>; null: unknown.</summary>
    public IReadOnlyList<uint>? AncestorOids { get; init; }

    /// <summary>OID of its row in <c>pg_publication_rel</c>. With another one, it may have been unlogged for a while.</summary>
    public required uint Membership { get; init; }

    /// <summary>Its key's columns and representations. With other ones, the topic's earlier keys would never be deleted.</summary>
    public IReadOnlyList<string> Key { get; init => field = value ?? []; } = [];

    /// <summary>
    /// The LSN of the table's snapshot. Transactions whose commit record begins there or later are published as changes. For an adopted
    /// table, it is the commit LSN of the first change.
    /// </summary>
    public required Lsn Since { get; init; }

    /// <summary>An adopted table's inserts less its deletes so far; null for any other table.</summary>
    public long? NetRows { get; init; }

    /// <summary>The table's changes are published, but no snapshot has established yet which rows it had before them.</summary>
    [JsonIgnore]
    public bool IsAdopted => NetRows is not null;

    /// <summary>It has had an update or a delete without a replica identity, whose event does not tell the row.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool LacksOldRows { get; init; }

    /// <summary>The table's size in blocks at <see cref="Since"/>.</summary>
    public long Blocks { get; init; }

    /// <summary>What the snapshot has yet to send.</summary>
    public IReadOnlyList<BlockRange> Ranges { get; init => field = value ?? []; } = [];

    /// <summary>The table is marked: its topic needs a new snapshot, as after a migration. Its changes are still published.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>The table gets no more events. The entry stays, because the topic's next table must begin with a truncate event.</summary>
    public bool IsRetired { get; init; }

    /// <summary>Some changes of the table have no events. Only states up to format 2 set it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasGap { get; init; }

    /// <summary>The failed event from which a requested snapshot replaces the changes; null: none. No other snapshot is taken.</summary>
    public TableHold? Hold { get; init; }

    /// <summary>The layout that the events so far assume. Null in a state of release 0.2.0.</summary>
    public TableLayout? Layout { get; init; }

    /// <summary>Some layout since its snapshot has not kept the primary key. Changes made under <c>FULL</c> may have had no key.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeyMayHaveLapsed { get; init; }

    /// <summary>The enum labels that its layout has got since its snapshot, by key, and where the WAL ended then. Null: none.</summary>
    public IReadOnlyDictionary<string, Lsn>? NewLabels { get; init; }

    /// <summary>The commit LSN from which some changes of the table have no events, or null. Only states up to format 2 set it.</summary>
    public Lsn? Until { get; init; }

    /// <summary>The snapshot requests of the stream's definition that the table's snapshot has served, or null.</summary>
    public IReadOnlyList<string>? Requests { get; init; }

    /// <summary>OID of the partitioned table whose topic it feeds; null: the topic is its own.</summary>
    public uint? Root { get; init; }

    /// <summary>Its number among the tables of its topic that have the same <see cref="Since"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Part { get; init; }

    /// <summary>Its key in <see cref="StreamState.Tables"/>.</summary>
    [JsonIgnore]
    public string Id => IdOf(Topic, Root, Oid);

    /// <summary>Keeps the positions of its snapshot's rows apart from those of other partitions.</summary>
    [JsonIgnore]
    public long FirstIndex => (long)Part << RowBits;

    [JsonIgnore]
    public long BlocksLeft => Ranges.Sum(range => range.EndBlock - range.FirstBlock);

    /// <summary>This entry with the ancestors that its table has now.</summary>
    public TableState Under(IReadOnlyList<NamedRelation> ancestors) =>
        this with { Ancestors = [.. ancestors.Select(one => one.Name)], AncestorOids = [.. ancestors.Select(one => one.Oid)] };

    public static string IdOf(string topic, uint? root, uint oid) => root is null ? topic : FormattableString.Invariant($"{topic}/{oid}");
}
