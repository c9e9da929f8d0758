using System.Text.Json.Serialization;
using Redoubt.Control.Status;

namespace Redoubt.Operator.Tests.Golden;

/// <summary>A copy, or several alike (<c>index: 0-4</c>).</summary>
internal sealed class StorageCase : PodCase
{
    [JsonPropertyName("index")] public int Index { get; set; }

    /// <summary>The last index of several copies alike.</summary>
    [JsonPropertyName("to")] public int? To { get; init; }

    /// <summary>Phase of the claim, or <c>none</c>.</summary>
    [JsonPropertyName("volume")] public string Volume { get; init; } = "Bound";
    [JsonPropertyName("volumeTerminating")] public bool VolumeTerminating { get; init; }
    [JsonPropertyName("size")] public string? Size { get; init; }
    [JsonPropertyName("className")] public string? ClassName { get; init; } = "standard";

    /// <summary>The node that the volume was made for.</summary>
    [JsonPropertyName("volumeNode")] public string? VolumeNode { get; init; }

    /// <summary>The copy has taken itself out, because its disk lies.</summary>
    [JsonPropertyName("quarantined")] public bool Quarantined { get; init; }

    /// <summary>How long it takes to make log durable.</summary>
    [JsonPropertyName("ackMs")] public double? AckMs { get; init; }
    [JsonPropertyName("shape")] public string? Shape { get; init; }

    /// <summary>What this copy says of the archive, in full.</summary>
    [JsonPropertyName("archive")] public ArchiveCase? Archive { get; init; }

    /// <summary>Why the archive that this copy writes does not get on.</summary>
    [JsonPropertyName("archiveProblem")] public string? ArchiveProblem { get; init; }

    /// <summary>Null: the program of release 33c64ee, which does not say.</summary>
    [JsonPropertyName("membership")] public string? Membership { get; init; }

    /// <summary>What was put back lately.</summary>
    [JsonPropertyName("rollback")] public string? Rollback { get; init; }

    /// <summary>Who has the last epoch, and how long the copy has heard no writer; null: the program of release 33c64ee.</summary>
    [JsonPropertyName("writer")] public string? Writer { get; init; }
    [JsonPropertyName("writerSilentMs")] public long? WriterSilentMs { get; init; }

    /// <summary>The shards that it holds; null: the program of release 0.2.0. While it is repairing, it copies the rest.</summary>
    [JsonPropertyName("held")] public int[]? Held { get; init; }
    [JsonPropertyName("message")] public string? Message { get; init; }

    /// <param name="holders">By shard, the copies that it is assigned to.</param>
    public ShardsReport? Shards(int[][] holders) => Held is null ? null
        : new([.. Enumerable.Range(0, holders.Length).Where(shard => holders[shard].Contains(Index))], Held, holders)
        {
            IsIntact = State != SegmentStates.Failed,
            IsCopying = State == SegmentStates.Repairing,
            Problem = Message,
        };

    public IEnumerable<StorageCase> Expand(int copies)
    {
        for (var i = Index; i <= Math.Min(To ?? Index, copies - 1); i++)
        {
            var copy = (StorageCase)MemberwiseClone();
            copy.Index = i;
            yield return copy;
        }
    }
}
