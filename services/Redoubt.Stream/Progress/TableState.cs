using System.Text.Json.Serialization;
using Redoubt.Control.Streams;
using Redoubt.Wal;

namespace Redoubt.Streaming.Progress;

/// <summary>The table that feeds a topic, or fed it last.</summary>
internal sealed record TableState
{
    public required string Topic { get; init; }

    /// <summary>Its changes are found by this, whatever it is called by then.</summary>
    public required uint Oid { get; init; }

    public required SqlTableName Table { get; init; }

    /// <summary>The partitioned tables that it is a partition of.</summary>
    public IReadOnlyList<SqlTableName> Ancestors { get; init => field = value ?? []; } = [];

    /// <summary>OID of its row in <c>pg_publication_rel</c>. With another one, it was not published for a while.</summary>
    public required uint Membership { get; init; }

    /// <summary>Its key's columns and representations. With other ones, the topic's earlier keys would never be deleted.</summary>
    public IReadOnlyList<string> Key { get; init => field = value ?? []; } = [];

    /// <summary>The LSN of its snapshot. Its changes count in transactions whose commit record begins there or later.</summary>
    public required Lsn Since { get; init; }

    /// <summary>Its size at <see cref="Since"/>.</summary>
    public long Blocks { get; init; }

    /// <summary>What the snapshot has yet to send.</summary>
    public IReadOnlyList<BlockRange> Ranges { get; init => field = value ?? []; } = [];

    /// <summary>It needs a new snapshot: the stream unpublishes it, or its key has changed. Its earlier changes still go out.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>Nothing more is sent of it. The entry stays, since the topic's next table must begin with a truncate event.</summary>
    public bool IsRetired { get; init; }

    [JsonIgnore]
    public long BlocksLeft => Ranges.Sum(range => range.EndBlock - range.FirstBlock);
}
