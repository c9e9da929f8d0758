using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Compute.Records;
using Redoubt.Control.Upgrades;
using Redoubt.Wal;

namespace Redoubt.Compute.Upgrades;

/// <summary>What a volume records of its last major upgrade. It is a <see cref="KeptFile"/> with JSON.</summary>
/// <param name="Report">At the stage <c>shipping</c>, <c>reindexing</c> or <c>done</c>.</param>
internal sealed partial record UpgradeRecord(int Format, UpgradeReport Report)
{
    /// <summary>Stored among the statistics, because storage keeps files only in folders that it knows.</summary>
    public const string Path = KeptFile.Statistics + ".upgrade";

    public const int CurrentFormat = 1;

    /// <summary>By database name, the OIDs of the indexes that must be rebuilt before anybody is admitted.</summary>
    public IReadOnlyDictionary<string, uint[]>? Rebuild { get; init; }

    /// <summary>The OIDs of the databases in which tables lacked statistics.</summary>
    public IReadOnlyList<uint>? Unanalyzed { get; init; }

    /// <summary>Tables from this OID on were created after the upgrade.</summary>
    public uint NextOid { get; init; }

    public static UpgradeRecord? Find(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files) =>
        KeptRecord.Find(files, Path, UpgradeJson.Default.UpgradeRecord, record => record.Format == CurrentFormat);

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, UpgradeJson.Default.UpgradeRecord);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonSerializable(typeof(UpgradeRecord))]
    private sealed partial class UpgradeJson : JsonSerializerContext;
}
