using System.Text.Json.Serialization;
using k8s.Models;
using Redoubt.Control.Values;

namespace Redoubt.Control.Resources;

/// <summary>How far back storage keeps page versions and WAL.</summary>
public sealed class HistorySpec
{
    /// <summary>The <see cref="Window"/> of a cluster that keeps none.</summary>
    public const string Off = "off";

    /// <summary>The default window. Clusters that release 0.3.0 or an earlier one has made do not get it.</summary>
    public static readonly TimeSpan DefaultLength = TimeSpan.FromHours(24);

    /// <summary>A duration from 1min to 365d, such as <c>24h</c>, or <see cref="Off"/>.</summary>
    [JsonPropertyName("window")] public string Window { get; set; } = "";

    /// <summary>What the window may take on each copy, a Kubernetes quantity from 64Mi on; null: a quarter of the volume.</summary>
    [JsonPropertyName("maxSize")] public string? MaxSize { get; set; }

    /// <summary><see cref="Window"/> as a time; zero for <see cref="Off"/>.</summary>
    /// <exception cref="FormatException">It is no duration.</exception>
    public TimeSpan Length() => Window == Off ? TimeSpan.Zero : Duration.Parse(Window).Length;

    /// <summary><see cref="MaxSize"/> in bytes; null without one.</summary>
    public long? MaxBytes() => MaxSize is null ? null : (long)Math.Min(new ResourceQuantity(MaxSize).ToDouble(), 1L << 60);
}
