using System.Text.Json;
using Redoubt.Compute.Records;
using Redoubt.Wal;

namespace Redoubt.Compute.Access;

/// <summary>The last settings that a volume's primary accepted in full. It is a <see cref="KeptFile"/> with JSON.</summary>
/// <param name="Volume">Copies inherit the record. It holds only for this volume, because a copy may have stricter rules.</param>
/// <param name="Running">A parameters file with what was in force: without the changes that wait for a restart.</param>
internal sealed record SettingsRecord(string Volume, string Parameters, string Hba, string Running)
{
    public const string Path = KeptFile.Statistics + ".settings";

    public int Format { get; init; } = AccessJson.Format;

    public static SettingsRecord? Find(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files) =>
        KeptRecord.Find(files, Path, AccessJson.Default.SettingsRecord, record => record.Format == AccessJson.Format);

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, AccessJson.Default.SettingsRecord);
}
