using Microsoft.Extensions.Logging;

namespace Redoubt.Operator.Runtime;

/// <summary>Every message that the operator logs.</summary>
internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Information, "Leading as {Identity}")]
    public static partial void Leading(ILogger log, string identity);

    [LoggerMessage(2, LogLevel.Warning, "Leadership lost by {Identity}; following")]
    public static partial void LeadershipLost(ILogger log, string identity);

    [LoggerMessage(3, LogLevel.Information, "Following {Leader}")]
    public static partial void Following(ILogger log, string leader);

    [LoggerMessage(4, LogLevel.Warning, "Leader election: {Error} (times: {Times})")]
    public static partial void ElectionFailed(ILogger log, string error, int times);

    [LoggerMessage(5, LogLevel.Information, "Caches are filled; reconciling")]
    public static partial void CachesFilled(ILogger log);

    [LoggerMessage(6, LogLevel.Warning, "Watch of {Kind} failed and is retried: {Error} (times: {Times})")]
    public static partial void WatchFailed(ILogger log, string kind, string error, int times);

    [LoggerMessage(7, LogLevel.Information, "Watch of {Kind} is too old at {Version}; listing again")]
    public static partial void ListAgain(ILogger log, string kind, string? version);

    [LoggerMessage(8, LogLevel.Warning, "Cluster {Cluster} could not be reconciled and is retried: {Error} (times: {Times})")]
    public static partial void ReconcileFailed(ILogger log, string cluster, string error, int times);

    [LoggerMessage(9, LogLevel.Information, "Cluster {Cluster}: {Step}")]
    public static partial void Step(ILogger log, string cluster, string step);

    [LoggerMessage(10, LogLevel.Information, "Cluster {Cluster}: {Phase}")]
    public static partial void Phase(ILogger log, string cluster, string phase);

    [LoggerMessage(11, LogLevel.Warning, "Event {Reason} on {Cluster} was not recorded: {Error} (times: {Times})")]
    public static partial void EventFailed(ILogger log, string cluster, string reason, string error, int times);

    [LoggerMessage(12, LogLevel.Error, "Cluster {Cluster}: unexpected error")]
    public static partial void Unexpected(ILogger log, Exception e, string cluster);

    [LoggerMessage(13, LogLevel.Error, "Reconciling ended with an unexpected error; restarting")]
    public static partial void WorkFailed(ILogger log, Exception e);

    [LoggerMessage(14, LogLevel.Warning, "Cluster {Cluster}: {Step} was refused and is retried with backoff: {Error} (times: {Times})")]
    public static partial void Refused(ILogger log, string cluster, string step, string error, int times);

    [LoggerMessage(16, LogLevel.Information, "CRD {Name} was missing or older than this operator and was updated")]
    public static partial void DefinitionRenewed(ILogger log, string name);

    [LoggerMessage(17, LogLevel.Warning, "CRD {Name} could not be compared with this operator's or updated: {Error}")]
    public static partial void DefinitionNotRenewed(ILogger log, string name, string error);

    [LoggerMessage(15, LogLevel.Information, "Cluster {Cluster} is managed by operator {Other}; ignoring it")]
    public static partial void StandingAside(ILogger log, string cluster, string other);

    [LoggerMessage(16, LogLevel.Warning, "Snapshots of cluster {Cluster} are not reconciled yet: {Error} (times: {Times})")]
    public static partial void SnapshotsFailed(ILogger log, string cluster, string error, int times);

    [LoggerMessage(25, LogLevel.Warning, "The test restore of cluster {Cluster} cannot continue: {Error} (times: {Times})")]
    public static partial void VerifyFailed(ILogger log, string cluster, string error, int times);

    [LoggerMessage(20, LogLevel.Warning, "No membership configuration can be issued for cluster {Cluster}: {Error} (times: {Times})")]
    public static partial void MembershipFailed(ILogger log, string cluster, string error, int times);

    [LoggerMessage(70, LogLevel.Information, "{Kind} {Name}: {Message}")]
    public static partial void ObjectPhase(ILogger log, string kind, ObjectKey name, string? message);

    [LoggerMessage(71, LogLevel.Warning, "{Kind} {Name} could not be reconciled and is retried: {Error} (times: {Times})")]
    public static partial void ObjectFailed(ILogger log, string kind, string name, string error, int times);

    [LoggerMessage(72, LogLevel.Warning, "The branches of cluster {Cluster} cannot be compared with storage: {Error} (times: {Times})")]
    public static partial void BranchesFailed(ILogger log, string cluster, string error, int times);

    [LoggerMessage(73, LogLevel.Information, "Cluster {Cluster}: deleted branch {Branch} in storage, as an order on its claims asked")]
    public static partial void OrderedBranchDeleted(ILogger log, ObjectKey cluster, string branch);

    [LoggerMessage(74, LogLevel.Warning, "Cluster {Cluster}: Pod {Pod} has not accepted the list of branches: {Error} (times: {Times})")]
    public static partial void RoutesFailed(ILogger log, ObjectKey cluster, string pod, string error, int times);

    [LoggerMessage(60, LogLevel.Information, "Cluster {Cluster}: Pod {Pod} has accepted the request to {Action}")]
    public static partial void Ordered(ILogger log, ObjectKey cluster, string pod, string action);

    [LoggerMessage(61, LogLevel.Warning, "Cluster {Cluster}: Pod {Pod} has not accepted the request to {Action}: {Error} (times: {Times})")]
    public static partial void OrderFailed(ILogger log, ObjectKey cluster, string pod, string action, string error, int times);

    [LoggerMessage(75, LogLevel.Warning, "Cluster {Cluster}: {Leftovers}")]
    public static partial void ImportLeftBehind(ILogger log, string cluster, string leftovers);
}
