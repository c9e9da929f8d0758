using System.Globalization;
using System.Text.RegularExpressions;

namespace Redoubt.Storage.Rocks;

/// <summary>A blob file, and the bytes of it that compactions have found to be garbage.</summary>
internal readonly partial record struct BlobUsage(long Number, long Bytes, long Garbage)
{
    public string Name => string.Create(CultureInfo.InvariantCulture, $"{Number:D6}{BlobFile.Extension}");

    public double GarbageShare => (double)Garbage / Math.Max(1, Bytes);

    /// <summary>The files in the manifest. RocksDB's C interface has them only as text.</summary>
    public static List<BlobUsage> Of(RocksDb db) => [.. Line().Matches(db.GetText("rocksdb.sstables") ?? "")
        .Select(line => new BlobUsage(Parse(line.Groups[1]), Parse(line.Groups[2]), Parse(line.Groups[3])))];

    private static long Parse(Group digits) => long.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);

    [GeneratedRegex("blob_file_number: ([0-9]+).*? total_blob_bytes: ([0-9]+).*? garbage_blob_bytes: ([0-9]+)")]
    private static partial Regex Line();
}
