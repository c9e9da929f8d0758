namespace Redoubt.Simulation.Machine;

/// <summary>A disk: its files, and which names would be found after a loss of power.</summary>
internal sealed class DiskImage
{
    private readonly List<(string Folder, Action<SortedDictionary<string, FileImage>> Change)> _unsynced = [];
    private SortedDictionary<string, FileImage> _durable = new(StringComparer.Ordinal);

    /// <summary>Files by path, as they are seen.</summary>
    public SortedDictionary<string, FileImage> Files { get; private set; } = new(StringComparer.Ordinal);

    public SortedSet<string> Folders { get; } = new(StringComparer.Ordinal);

    /// <summary>Changes names; found after a loss of power once the folder is synced.</summary>
    public void Change(string folder, Action<SortedDictionary<string, FileImage>> change)
    {
        change(Files);
        _unsynced.Add((folder, change));
    }

    public void SyncFolder(string folder)
    {
        foreach (var (_, change) in _unsynced.Where(u => u.Folder == folder))
        {
            change(_durable);
        }

        _unsynced.RemoveAll(u => u.Folder == folder);
    }

    /// <summary>The power fails.</summary>
    public void Crash(Random random)
    {
        // A file system's journal keeps the order.
        foreach (var (_, change) in _unsynced.Take(random.Next(_unsynced.Count + 1)))
        {
            change(_durable);
        }

        _unsynced.Clear();
        Files = new SortedDictionary<string, FileImage>(_durable, StringComparer.Ordinal);
        foreach (var file in Files.Values)
        {
            file.Crash(random);
        }
    }

    /// <summary>A folder is gone with all in it, durably.</summary>
    public void Remove(string folder)
    {
        bool IsIn(string path) => path == folder || path.StartsWith(folder + "/", StringComparison.Ordinal);

        _unsynced.RemoveAll(u => IsIn(u.Folder));
        Folders.RemoveWhere(IsIn);
        foreach (var files in new[] { Files, _durable })
        {
            files.Keys.Where(IsIn).ToList().ForEach(path => files.Remove(path));
        }
    }

    /// <summary>Becomes a crash-consistent copy of another disk: what is durable there, and nothing else.</summary>
    public void CopyFrom(DiskImage source)
    {
        Wipe();
        Folders.UnionWith(source.Folders);
        foreach (var (path, file) in source._durable)
        {
            Files[path] = _durable[path] = file.Snapshot();
        }
    }

    /// <summary>All is gone.</summary>
    public void Wipe()
    {
        _unsynced.Clear();
        _durable = new SortedDictionary<string, FileImage>(StringComparer.Ordinal);
        Files = new SortedDictionary<string, FileImage>(StringComparer.Ordinal);
        Folders.Clear();
    }
}
