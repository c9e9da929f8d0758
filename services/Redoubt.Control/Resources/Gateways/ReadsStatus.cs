using System.Globalization;
using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>Where the gateways send reads: <c>status.gateway.reads</c>, and <c>reads</c> of <c>status -o json</c>.</summary>
public sealed record ReadsStatus
{
    /// <summary><c>ReadOnly</c> or <c>Auto</c>, as asked for.</summary>
    [JsonPropertyName("mode")] public string? Mode { get; init; }

    /// <summary>The replicas that take reads from some gateway.</summary>
    [JsonPropertyName("replicas")] public IReadOnlyList<string>? Replicas { get; init; }

    /// <summary>Reads that replicas have answered since the gateways started.</summary>
    [JsonPropertyName("onReplicas")] public long OnReplicas { get; init; }

    /// <summary>Reads that the primary has answered in the same time.</summary>
    [JsonPropertyName("onPrimary")] public long OnPrimary { get; init; }

    /// <summary>The reads of <see cref="OnPrimary"/> by the reason why they stayed there; null without any.</summary>
    [JsonPropertyName("reasons")] public IDictionary<string, long>? Reasons { get; init; }

    /// <summary>Where reads go, as a sentence without its full stop.</summary>
    [JsonPropertyName("message")] public string? Message { get; init; }

    /// <summary>One line for people, without its full stop.</summary>
    public string Summary()
    {
        long total = OnReplicas + OnPrimary;
        if (total == 0)
        {
            return Message ?? "";
        }

        return string.Create(CultureInfo.InvariantCulture, $"{Message}; replicas have answered {OnReplicas} of {total} reads")
            + (Reasons is null ? "" : $" (on the primary: {string.Join(", ", Reasons.OrderByDescending(r => r.Value).Select(Describe))})");
    }

    private static string Describe(KeyValuePair<string, long> reason) =>
        string.Create(CultureInfo.InvariantCulture, $"{reason.Key} {reason.Value}");
}
