using System.Globalization;
using Redoubt.Control.Status;

namespace Redoubt.Control.Environments;

/// <summary>
/// Hands each variable of <c>spec.settings</c> to the kind of process that reads it, so that a change restarts no other kind. The custom
/// resource definition has the names and their ranges.
/// </summary>
public static class TuningVariables
{
    /// <summary>The kind of a change stream's process. Its reader is a compute.</summary>
    public const string Stream = "stream";

    private static readonly string[] OfCompute =
    [
        Variables.DiskKeepFreePercent, Variables.LeaseMs, "REDOUBT_CACHE_WARMING", "REDOUBT_LOG_WINDOW_MB", "REDOUBT_HORIZON_AGE_MS",
        "REDOUBT_REPLICA_SKIP", "REDOUBT_SHIPMENTS_IN_FLIGHT", "REDOUBT_PAGE_TIMEOUT_MS", "REDOUBT_STOP_TIMEOUT_MS",
        Variables.AnyArchitecture,
    ];

    /// <summary>The variables of one kind, sorted, because their order is part of a pod's hash.</summary>
    /// <param name="kind">One of <see cref="ProcessRoles"/>, where the primary stands for every compute, or <see cref="Stream"/>.</param>
    /// <param name="settings">Null: none.</param>
    public static IEnumerable<KeyValuePair<string, string>> For(string kind, IEnumerable<KeyValuePair<string, int>>? settings) =>
        (settings ?? []).Where(s => KindOf(s.Key) == kind).OrderBy(s => s.Key, StringComparer.Ordinal)
            .Select(s => KeyValuePair.Create(s.Key, s.Value.ToString(CultureInfo.InvariantCulture)));

    private static string KindOf(string name) => name switch
    {
        _ when name.StartsWith("REDOUBT_GATEWAY_", StringComparison.Ordinal) => ProcessRoles.Gateway,
        _ when name.StartsWith("REDOUBT_STREAM_", StringComparison.Ordinal) => Stream,
        _ when OfCompute.Contains(name) => ProcessRoles.Primary,
        _ => ProcessRoles.Storage,
    };
}
