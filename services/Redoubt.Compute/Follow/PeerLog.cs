using Redoubt.Wal;

namespace Redoubt.Compute.Follow;

internal static partial class PeerLog
{
    [LoggerMessage(LogLevel.Information, "Term {Term} begins at {Lsn}, with volume {Primary} as the primary")]
    public static partial void TermBegins(this ILogger logger, long term, string primary, Lsn lsn);

    [LoggerMessage(LogLevel.Error, "PostgreSQL is stopped, because the peer has begun term {Term}")]
    public static partial void Superseded(this ILogger logger, long term);

    [LoggerMessage(LogLevel.Warning, "The cluster is not demoted: {Reason}")]
    public static partial void DemotionRefused(this ILogger logger, string reason);
}
