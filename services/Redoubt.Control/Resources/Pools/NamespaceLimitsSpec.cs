using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>How much of a pool each namespace may have, as the sum of the quotas of all its copies.</summary>
internal sealed record NamespaceLimitsSpec
{
    [JsonPropertyName("default")] public string? Default { get; init; }
    [JsonPropertyName("exceptions")] public IList<NamespaceLimit>? Exceptions { get; init; }

    /// <summary>A quantity of bytes; null: the namespace has no limit.</summary>
    public string? Of(string ns) => Exceptions?.FirstOrDefault(exception => exception.Name == ns)?.Limit ?? Default;
}
