using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>The main-fork files that one <see cref="HoleFiller"/> has open.</summary>
internal sealed class OpenFiles(CacheFiles cache) : IDisposable
{
    private const int MostFiles = 128;
    private const int SameFileMs = 1_000;
    private const int MostOpenMs = 5_000;
    private readonly Dictionary<(RelFileLocator Rel, uint Segment), OpenFile> _files = [];
    private long _closedAt;

    /// <summary>The file of a page, with its present length; null if there is none.</summary>
    public OpenFile? Of(in PageKey key)
    {
        if ((key.Rel.SpcOid == RelPath.GlobalSpace) != (key.Rel.DbOid == 0))
        {
            return null; // No relation has such a key, and its path may be another relation's.
        }

        var name = (key.Rel, Segment: key.Block / RelPath.SegmentBlocks);
        long now = Environment.TickCount64;
        if (_files.TryGetValue(name, out var file))
        {
            if (now - file.CheckedAt >= SameFileMs && LocalFiles.State(cache.PathOf(name.Rel, name.Segment)).Inode == file.Inode)
            {
                file.CheckedAt = now;
            }

            if (now - file.CheckedAt < SameFileMs)
            {
                file.Length = RandomAccess.GetLength(file.Handle);
                return file;
            }

            // It was dropped, and its name may be another file's by now.
            file.Handle.Dispose();
            _files.Remove(name);
        }

        try
        {
            cache.Deferred?.Settle(key.Rel, Fork.Main);
        }
        catch (IOException)
        {
            return null; // A full disk. PostgreSQL tries again when it needs the file.
        }

        return Open(cache.PathOf(name.Rel, name.Segment)) is { } handle
            ? _files[name] = new OpenFile(handle, NativeFile.Identity(handle).Inode, now)
            : null;
    }

    /// <summary>
    /// Closes all files if there are many, and every few seconds, since one may be a dropped database's. No result of <see cref="Of"/> may
    /// be in use.
    /// </summary>
    public void Trim()
    {
        if (_files.Count > MostFiles || Environment.TickCount64 - _closedAt > MostOpenMs)
        {
            Dispose();
        }
    }

    /// <summary>Closes all files; they are opened again when they are asked for.</summary>
    public void Dispose()
    {
        foreach (var file in _files.Values)
        {
            file.Handle.Dispose();
        }

        _files.Clear();
        _closedAt = Environment.TickCount64;
    }

    private static SafeFileHandle? Open(string path)
    {
        try
        {
            return LocalFiles.State(path).Inode == 0
                ? null
                : File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    internal sealed class OpenFile(SafeFileHandle handle, ulong inode, long checkedAt)
    {
        public SafeFileHandle Handle => handle;

        public ulong Inode => inode;

        public long Length { get; set; } = RandomAccess.GetLength(handle);

        /// <summary>When its name last led to it.</summary>
        public long CheckedAt { get; set; } = checkedAt;
    }
}
