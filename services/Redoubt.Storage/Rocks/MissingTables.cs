using System.Text.RegularExpressions;
using Redoubt.Storage.Disks;

namespace Redoubt.Storage.Rocks;

/// <summary>Finds a file that a database's manifest lists and its folder lacks. RocksDB goes on reading an open one.</summary>
internal sealed partial class MissingTables
{
    /// <summary>Longer than a tick of any file system's clock, within which a second change of the folder leaves no trace.</summary>
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(2);

    private DateTime _checked;

    /// <returns>The path of a missing file, or null. A folder that has not changed since the last check is not examined again.</returns>
    public string? Find(RocksDb db, string folder)
    {
        var changed = Directory.GetLastWriteTimeUtc(folder);
        if (db.IsParked || changed == _checked)
        {
            return null;
        }

        // A compaction may have deleted a file meanwhile, so it counts as lost only if the manifest still lists it afterwards.
        string[] missing = [.. Listed(db).Where(name => FileIdentity.IsMissing(Path.Combine(folder, name)))];
        if (missing.Length > 0 && missing.Intersect(Listed(db)).FirstOrDefault() is { } lost)
        {
            return Path.Combine(folder, lost);
        }

        _checked = DateTime.UtcNow - changed > Settled ? changed : default;
        return null;
    }

    private static IEnumerable<string> Listed(RocksDb db) => Table().Matches(db.GetText("rocksdb.sstables") ?? "")
        .Select(line => line.Groups[1].Value.PadLeft(6, '0') + ".sst")
        .Concat(BlobUsage.Of(db).Select(blob => blob.Name));

    [GeneratedRegex(@"^ ([0-9]+):[0-9]+\[", RegexOptions.Multiline)]
    private static partial Regex Table();
}
