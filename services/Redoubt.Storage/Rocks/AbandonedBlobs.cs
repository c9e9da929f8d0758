using System.Globalization;

namespace Redoubt.Storage.Rocks;

/// <summary>
/// Blob files that a crash or a full disk left unfinished. RocksDB 11 never deletes a blob file that has no footer
/// (<c>DBImpl::ShouldKeepBlobFileDuringPurge</c>).
/// </summary>
internal static class AbandonedBlobs
{
    /// <summary>Deletes those of an open database. Does nothing while it flushes or merges.</summary>
    public static void Remove(RocksDb db, string folder)
    {
        // In this order: once no job runs, each file that was listed before is either in the manifest or given up.
        string[] files = Directory.GetFiles(folder, "*" + BlobFile.Extension);
        if (files.Length <= db.GetNumber("rocksdb.num-blob-files")
            || db.GetNumber("rocksdb.num-running-flushes") != 0
            || db.GetNumber("rocksdb.num-running-compactions") != 0)
        {
            return;
        }

        var live = BlobUsage.Of(db).Select(file => file.Number).ToHashSet();
        if (live.Count != db.GetNumber("rocksdb.num-blob-files"))
        {
            return;
        }

        foreach (string path in files)
        {
            // One with a footer may still be read through an older iterator; RocksDB deletes it afterwards.
            if (long.TryParse(Path.GetFileNameWithoutExtension(path), CultureInfo.InvariantCulture, out long number)
                && !live.Contains(number) && IsUnfinished(path))
            {
                File.Delete(path);
            }
        }
    }

    private static bool IsUnfinished(string path)
    {
        try
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            return !BlobFile.HasFooter(file);
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }
}
