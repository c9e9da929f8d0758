using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Control.Upgrades;
using Redoubt.Wal;

namespace Redoubt.Compute.Upgrades;

/// <summary>What a volume records of its last major upgrade. It is a <see cref="KeptFile"/> with JSON.</summary>
/// <param name="Format">1.</param>
/// <param name="Report">At the stage <c>shipping</c>, <c>reindexing</c> or <c>done</c>.</param>
internal sealed partial record UpgradeRecord(int Format, UpgradeReport Report)
{
    /// <summary>Among the statistics, because storage keeps only files in the folders that it knows.</summary>
    public const string Path = KeptFile.Statistics + ".upgrade";

    public const int CurrentFormat = 1;

    /// <summary>By database name, the OIDs of the indexes that must be rebuilt before anybody is admitted.</summary>
    public IReadOnlyDictionary<string, uint[]>? Rebuild { get; init; }

    /// <summary>The OIDs of the databases in which tables lacked statistics.</summary>
    public IReadOnlyList<uint>? Unanalyzed { get; init; }

    /// <summary>Tables from this OID on were created after the upgrade.</summary>
    public uint NextOid { get; init; }

    /// <summary>Reads it from the small files of a volume; null when there is none.</summary>
    /// <exception cref="InvalidOperationException">It is damaged, or of a newer release.</exception>
    public static UpgradeRecord? Find(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files)
    {
        const string Unknown = $"The volume's {Path} has a format that this release does not know; use the release that wrote it.";
        try
        {
            return files.FirstOrDefault(file => file.Path == Path).Contents is not { IsEmpty: false } contents ? null
                : JsonSerializer.Deserialize(contents.Span, UpgradeJson.Default.UpgradeRecord)
                    is { Format: CurrentFormat } record ? record
                : throw new InvalidOperationException(Unknown);
        }
        catch (JsonException e)
        {
            throw new InvalidOperationException(Unknown, e);
        }
    }

    /// <summary>The file's contents.</summary>
    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, UpgradeJson.Default.UpgradeRecord);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonSerializable(typeof(UpgradeRecord))]
    private sealed partial class UpgradeJson : JsonSerializerContext;
}
