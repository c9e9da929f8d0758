using System.Globalization;
using System.Text.Json.Serialization;
using Redoubt.Control.Gateway;

namespace Redoubt.Control.Status;

/// <summary>Where the gateways send reads: <c>status.gateway.reads</c>, and <c>reads</c> of <c>status -o json</c>.</summary>
public sealed record ReadsStatus
{
    /// <summary>The name of the <see cref="GatewayReads"/> that is asked for.</summary>
    [JsonPropertyName("mode")] public string? Mode { get; init; }

    /// <summary>The replicas that take reads from some gateway.</summary>
    [JsonPropertyName("replicas")] public IReadOnlyList<string>? Replicas { get; init; }

    /// <summary>Reads that replicas have answered since the gateways started.</summary>
    [JsonPropertyName("onReplicas")] public long OnReplicas { get; init; }

    /// <summary>Requests that looked like reads and were left to the primary, in the same time.</summary>
    [JsonPropertyName("onPrimary")] public long OnPrimary { get; init; }

    /// <summary>Where reads go, as a sentence without its full stop.</summary>
    [JsonPropertyName("message")] public string? Message { get; init; }

    /// <summary>Sums what the gateways report; null for <see cref="GatewayReads.Primary"/>.</summary>
    /// <param name="mode">What is asked for.</param>
    /// <param name="gateways">The reports of those that answer.</param>
    /// <param name="remedy">How to add a replica; null: the cluster has one.</param>
    public static ReadsStatus? Of(GatewayReads mode, IReadOnlyList<GatewayReport> gateways, string? remedy)
    {
        var reports = gateways.Select(gateway => gateway.Reads).OfType<ReadsReport>().ToList();
        List<string> replicas = [.. reports.SelectMany(report => report.Replicas ?? []).Distinct().Order(StringComparer.Ordinal)];
        string what = mode == GatewayReads.Auto ? "Read-only transactions and statements" : "Read-only transactions";
        return mode == GatewayReads.Primary ? null : new ReadsStatus
        {
            Mode = mode.ToString(),
            Replicas = replicas,
            OnReplicas = reports.Sum(report => report.OnReplicas),
            OnPrimary = reports.Sum(report => report.OnPrimary),
            Message = remedy is not null ? $"All reads go to the primary, because the cluster has no replica; {remedy}"
                : replicas.Count > 0 ? $"{what} go to {string.Join(", ", replicas)}"
                : "All reads go to the primary until a replica is ready for them",
        };
    }

    /// <summary>One line for people, without its full stop.</summary>
    public string Summary() => OnReplicas == 0 ? Message ?? ""
        : string.Create(CultureInfo.InvariantCulture, $"{Message}; replicas have answered {OnReplicas} of {OnReplicas + OnPrimary} reads");
}
