using System.Collections.Concurrent;
using System.IO.Enumeration;
using Redoubt.Processes;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Branches.Hosting;

/// <summary>Manages the branch folders <c>volumes/ID</c>. Thread-safe, if only one caller at a time works on a branch.</summary>
internal sealed class BranchFolders(string dataDir, TimeProvider time)
{
    private const string Removed = ".removed", Damaged = ".damaged";

    /// <summary>An empty file whose date is that of the last visit, so that restarts do not put visits off.</summary>
    private const string VisitFile = "visited";

    private readonly string _parent = Path.Combine(dataDir, "volumes");
    private readonly ConcurrentDictionary<string, Facts> _known = [];

    /// <summary>The branches that have a folder.</summary>
    public ICollection<string> Volumes => _known.Keys;

    public string PathOf(string volume) => Path.Combine(_parent, volume);

    public string PathOf(string volume, int group) => Path.Combine(_parent, volume, $"group-{group}");

    public bool Has(string volume) => _known.ContainsKey(volume);

    /// <summary>Returns the size of a branch's folder as of the last <see cref="Measure"/> or <see cref="Note"/>.</summary>
    public long BytesOf(string volume) => _known.GetValueOrDefault(volume)?.Bytes ?? 0;

    /// <summary>The sum of <see cref="BytesOf"/> over some branches. It takes no lock.</summary>
    public long BytesOfAll(Func<string, bool> counts) => _known.Sum(pair => counts(pair.Key) ? pair.Value.Bytes : 0);

    /// <summary>Records the size of an open branch, unless its folder is gone.</summary>
    public void Note(string volume, long bytes)
    {
        if (_known.TryGetValue(volume, out var facts) && facts.Bytes != bytes)
        {
            _known.TryUpdate(volume, facts with { Bytes = bytes }, facts);
        }
    }

    /// <summary>Sums a branch's files except its WAL. They may change meanwhile. Null: they cannot be listed.</summary>
    public long? PageBytesOf(string volume)
    {
        try
        {
            var deep = new EnumerationOptions { RecurseSubdirectories = true };
            return new FileSystemEnumerable<long>(PathOf(volume), static (ref file) => file.IsDirectory ? 0 : file.Length, deep)
            {
                ShouldRecursePredicate = static (ref folder) =>
                    folder.FileName is not SegmentFile.LogFolder && !StoreFolders.IsCheckpoint(folder.FileName),
            }.Sum();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Sums a closed branch's log files, except the last one of each group. Returns 0 if they cannot be listed.</summary>
    public long LogBytesOf(string volume, int groups)
    {
        try
        {
            return Enumerable.Range(0, groups)
                .Select(group => new DirectoryInfo(Path.Combine(PathOf(volume, group), SegmentFile.LogFolder)))
                .SelectMany(log => log.GetFiles("*" + LogFile.Extension).OrderBy(file => file.Name, StringComparer.Ordinal).SkipLast(1))
                .Sum(file => file.Length);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    /// <summary>Returns the time of a branch's last visit, or null if it has no folder.</summary>
    public DateTimeOffset? VisitedAt(string volume) => _known.GetValueOrDefault(volume)?.VisitedAt;

    /// <summary>Finds the folders of an earlier process, and finishes the removals that it began.</summary>
    /// <exception cref="IOException">A folder cannot be read or removed; those before it are known.</exception>
    public void Load()
    {
        var paths = Directory.Exists(_parent) ? Directory.GetDirectories(_parent) : [];
        foreach (string volume in paths.Select(p => Path.GetFileName(p)).Where(v => Guid.TryParseExact(v, "D", out _) && !Has(v)))
        {
            Measure(volume);
        }

        foreach (string path in paths.Where(p => p.EndsWith(Removed, StringComparison.Ordinal)))
        {
            Directory.Delete(path, recursive: true);
        }
    }

    /// <summary>Creates a branch's folders and syncs them, so that a crash cannot lose the files that are synced inside them.</summary>
    public void Create(string volume, int groups)
    {
        if (Enumerable.Range(0, groups).All(g => File.Exists(Path.Combine(PathOf(volume, g), SegmentFile.FileName))))
        {
            return;
        }

        for (int group = 0; group < groups; group++)
        {
            Directory.CreateDirectory(PathOf(volume, group));
        }

        MarkVisited(volume);
        NativeIo.SyncDirectory(PathOf(volume));
        NativeIo.SyncDirectory(_parent);
        NativeIo.SyncDirectory(dataDir);
    }

    public void MarkVisited(string volume)
    {
        string path = Path.Combine(PathOf(volume), VisitFile);
        _known[volume] = new Facts(BytesOf(volume), time.GetUtcNow());
        File.WriteAllBytes(path, []);
        File.SetLastWriteTimeUtc(path, time.GetUtcNow().UtcDateTime);
    }

    /// <summary>Overrides the time of the last visit, in memory only.</summary>
    public void PutOffVisit(string volume, DateTimeOffset asIfAt)
    {
        if (_known.TryGetValue(volume, out var facts))
        {
            _known.TryUpdate(volume, facts with { VisitedAt = asIfAt }, facts);
        }
    }

    /// <summary>Adds up the files of a closed branch.</summary>
    public long Measure(string volume)
    {
        try
        {
            var folder = new DirectoryInfo(PathOf(volume));
            long bytes = folder.EnumerateFiles("*", new EnumerationOptions { RecurseSubdirectories = true }).Sum(f => f.Length);
            _known[volume] = new Facts(bytes, VisitedAt(volume) ?? File.GetLastWriteTimeUtc(Path.Combine(folder.FullName, VisitFile)));
        }
        catch (IOException) when (!Directory.Exists(PathOf(volume)))
        {
            _known.TryRemove(volume, out _);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Either the branch is being opened meanwhile, or the folder is unreadable, which its next opening reports.
            _known.TryAdd(volume, new Facts(0, DateTimeOffset.MinValue));
        }

        return BytesOf(volume);
    }

    /// <summary>Moves a group's folder out of the way. It is kept until the copy is whole again, in case no peer has its WAL.</summary>
    public void SetAside(string volume, int group)
    {
        string path = PathOf(volume, group);
        if (Directory.Exists(path + Damaged))
        {
            // The folder that was set aside earlier has the original data. This one has only an unfinished rebuild, so it is deleted.
            Discard(path, PathOf(volume) + Removed);
            return;
        }

        Directory.Move(path, path + Damaged);
        NativeIo.SyncDirectory(PathOf(volume));
    }

    public void RemoveDamaged(string volume)
    {
        foreach (string path in Directory.GetDirectories(PathOf(volume), "*" + Damaged))
        {
            Directory.Delete(path, recursive: true);
        }
    }

    public void Remove(string volume)
    {
        Discard(PathOf(volume), PathOf(volume) + Removed);
        _known.TryRemove(volume, out _);
    }

    /// <summary>Deletes a folder. It renames the folder first, so that a crash never leaves a part of it under its own name.</summary>
    private void Discard(string path, string doomed)
    {
        if (Directory.Exists(doomed))
        {
            Directory.Delete(doomed, recursive: true);
        }

        if (Directory.Exists(path))
        {
            Directory.Move(path, doomed);
            NativeIo.SyncDirectory(_parent);
            Directory.Delete(doomed, recursive: true);
        }
    }

    private sealed record Facts(long Bytes, DateTimeOffset VisitedAt);
}
