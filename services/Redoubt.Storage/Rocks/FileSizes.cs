namespace Redoubt.Storage.Rocks;

/// <summary>The bytes in a database's files. RocksDB adds up all files under its lock, so the sums are kept until one changes.</summary>
/// <param name="Stamp">Changes with every flush and compaction, and when the last reader of older files leaves.</param>
/// <param name="All">With the files that only readers still hold.</param>
/// <param name="Blobs">The size of the current blob files.</param>
/// <param name="BlobGarbage">The part of those that no row refers to.</param>
internal sealed record FileSizes((long?, long?) Stamp, long All, long Blobs, long BlobGarbage)
{
    public static FileSizes Of(RocksDb db, FileSizes? last)
    {
        long Read(string name) => db.GetNumber($"rocksdb.{name}-size") ?? 0;
        var stamp = (db.GetNumber("rocksdb.current-super-version-number"), db.GetNumber("rocksdb.num-live-versions"));
        return last is not null && last.Stamp == stamp ? last : new FileSizes(
            stamp, Read("total-sst-files") + Read("total-blob-file"), Read("live-blob-file"), Read("live-blob-file-garbage"));
    }
}
