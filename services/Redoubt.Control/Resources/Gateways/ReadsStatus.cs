using System.Globalization;
using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>Where the gateways send reads: <c>status.gateway.reads</c>, and <c>reads</c> of <c>status -o json</c>.</summary>
public sealed record ReadsStatus
{
    /// <summary>The configured mode: <c>ReadOnly</c> or <c>Auto</c>.</summary>
    [JsonPropertyName("mode")] public string? Mode { get; init; }

    /// <summary>The replicas to which at least one gateway sends reads.</summary>
    [JsonPropertyName("replicas")] public IReadOnlyList<string>? Replicas { get; init; }

    /// <summary>Reads that replicas have answered since the gateways started.</summary>
    [JsonPropertyName("onReplicas")] public long OnReplicas { get; init; }

    /// <summary>Reads that the primary has answered since the gateways started.</summary>
    [JsonPropertyName("onPrimary")] public long OnPrimary { get; init; }

    /// <summary>The reads of <see cref="OnPrimary"/>, counted by the reason why no replica got them; null if there are none.</summary>
    [JsonPropertyName("reasons")] public IDictionary<string, long>? Reasons { get; init; }

    /// <summary>Where reads go, as a sentence without its full stop.</summary>
    [JsonPropertyName("message")] public string? Message { get; init; }

    /// <summary><see cref="Message"/> and the counts as one line of text, without a full stop.</summary>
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
