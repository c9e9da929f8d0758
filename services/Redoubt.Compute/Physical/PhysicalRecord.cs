using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Compute.Records;
using Redoubt.Wal;
using static Redoubt.Orchestration.Imports.PhysicalImport;

namespace Redoubt.Compute.Physical;

/// <summary>What a volume records of the physical import that has filled it. It is a <see cref="KeptFile"/> with JSON.</summary>
/// <param name="Volume">The one that imports. A branch or a restored copy has another id, and never goes on with the import.</param>
/// <param name="BackupEnd">The pages are consistent from this LSN on.</param>
internal sealed partial record PhysicalRecord(int Format, string Volume, Stage Stage, ulong BackupEnd)
{
    /// <summary>Stored among the statistics, because storage keeps files only in folders that it knows.</summary>
    public const string Path = KeptFile.Statistics + ".physical";

    public const int CurrentFormat = 1;

    /// <summary>Pages up to this LSN are the base backup's, and later ones may come from the source's WAL; 0: not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong BackupStart { get; init; }

    /// <summary>The id of the order that was cut over; null before the cutover.</summary>
    public string? OrderId { get; init; }

    /// <summary>What the user must know after the cutover.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    public static PhysicalRecord? Find(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files) =>
        KeptRecord.Find(files, Path, Json.Default.PhysicalRecord, record => record.Format == CurrentFormat);

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, Json.Default.PhysicalRecord);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true)]
    [JsonSerializable(typeof(PhysicalRecord))]
    private sealed partial class Json : JsonSerializerContext;
}
