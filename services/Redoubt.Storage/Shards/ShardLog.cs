using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Shards;

/// <summary>Log messages about changes of a copy's partitions.</summary>
internal static partial class ShardLog
{
    [LoggerMessage(400, LogLevel.Information, "this copy holds {Held} now")]
    public static partial void PartitionsHeld(this ILogger log, Partitions held);

    [LoggerMessage(401, LogLevel.Information, "deleted {Rows} rows of other shards; this copy holds {Held}")]
    public static partial void PartitionsShed(this ILogger log, long rows, Partitions held);

    [LoggerMessage(402, LogLevel.Warning,
        "no copy has {Lost}: restoring it from the base backup at {Base}; the archive lacks it for {Pins} snapshot(s) or branch(es)")]
    public static partial void RepairingFromArchive(this ILogger log, Partitions lost, Lsn @base, int pins);
}
