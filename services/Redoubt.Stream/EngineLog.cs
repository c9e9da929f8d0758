using Redoubt.Wal;

namespace Redoubt.Streaming;

/// <summary>The log messages of a change stream, apart from its destination's.</summary>
internal static partial class EngineLog
{
    [LoggerMessage(LogLevel.Information, "{State}: {Message}")]
    public static partial void StateChanged(this ILogger logger, string state, string message);

    [LoggerMessage(LogLevel.Warning, "{State} ({Reason}): {Message}")]
    public static partial void ProblemFound(this ILogger logger, string state, string reason, string message);

    [LoggerMessage(LogLevel.Error, "The stream starts over after an unexpected error")]
    public static partial void UnexpectedError(this ILogger logger, Exception error);

    [LoggerMessage(LogLevel.Warning, "{Warning}")]
    public static partial void SlotAtRisk(this ILogger logger, string warning);

    [LoggerMessage(LogLevel.Information, "Table {Table} goes to {Topic} from {Pin} on, after a snapshot of {Blocks} blocks")]
    public static partial void TablePlanned(this ILogger logger, string table, string topic, Lsn pin, long blocks);

    [LoggerMessage(LogLevel.Information, "Table {Table} no longer goes to {Topic}")]
    public static partial void TableRetired(this ILogger logger, string table, string topic);

    [LoggerMessage(LogLevel.Information, "Table {Table} needs a new snapshot: {Cause}")]
    public static partial void TableStale(this ILogger logger, string table, string cause);

    [LoggerMessage(LogLevel.Warning, "The requested snapshot of all tables replaces their changes from {Position} on: {Cause}")]
    public static partial void ChangesReplaced(this ILogger logger, Lsn position, string cause);

    [LoggerMessage(LogLevel.Warning, "Table {Table} is held ({Reason}): {Message}")]
    public static partial void TableHeld(this ILogger logger, string table, string reason, string message);

    [LoggerMessage(LogLevel.Warning, "Table {Table} was not published for a while; the snapshot at {Pin} replaces those changes")]
    public static partial void GapReplaced(this ILogger logger, string table, Lsn pin);

    [LoggerMessage(LogLevel.Information, "The changes of table {Table} go to {Topic} from {Commit} on")]
    public static partial void TableAdopted(this ILogger logger, string table, string topic, Lsn commit);

    [LoggerMessage(LogLevel.Information, "Removed table {Table} from the publication")]
    public static partial void TableUnpublished(this ILogger logger, string table);

    [LoggerMessage(LogLevel.Warning, "The snapshot at {Pin} cannot go on, so its unfinished tables get a new one: {Reason}")]
    public static partial void SnapshotAbandoned(this ILogger logger, Lsn pin, string reason);

    [LoggerMessage(LogLevel.Information, "The slot on the primary is advanced later: {Reason}")]
    public static partial void AdvanceFailed(this ILogger logger, string reason);
}
