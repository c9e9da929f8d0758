using System.Globalization;

namespace Redoubt.Storage.Rocks;

/// <summary>
/// Deletes the blob files that a crash or a full disk left unfinished. RocksDB 11 never deletes a blob file that has no footer
/// (<c>DBImpl::ShouldKeepBlobFileDuringPurge</c>).
/// </summary>
internal static class AbandonedBlobs
{
    /// <summary>Deletes the unfinished blob files of an open database. It does nothing during a flush or a compaction.</summary>
    public static void Remove(RocksDb db, string folder)
    {
        // The files are listed first. If no job runs after that, each listed file is either in the manifest or abandoned.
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
            // A file with a footer may still be read through an older iterator, and RocksDB deletes it afterwards.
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
