using System.Buffers.Binary;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// The agent's side of the list of relation files that are created at their first use. pgshim's deferred.h has the layout and the rules.
/// Thread-safe.
/// </summary>
internal sealed class DeferredFiles : IDisposable
{
    /// <summary>Where a clean stop saves the list: in the data directory, in a folder that base backups leave out.</summary>
    public const string SavedPath = "pg_stat_tmp/deferred-files";

    private const uint Magic = 0x31464452; // RDF1
    private const int CountAt = 4;
    private const int VersionFolderAt = 8;
    private const int HeaderLength = 32;

    private readonly string _root;
    private readonly PgVersion _version;
    private readonly OsAccount _owner;
    private readonly FileLocks _locks;
    private readonly PageMap _map;
    private readonly SafeFileHandle _list;
    private readonly Lazy<ForkSizes> _forks;

    public DeferredFiles(string root, PgVersion version, OsAccount owner, FileLocks locks, PageMap map)
    {
        (_root, _version, _owner, _locks, _map) = (root, version, owner, locks, map);
        _list = File.OpenHandle(PathBeside(map.Location), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        _forks = new Lazy<ForkSizes>(() =>
            new ForkSizes(Read(HeaderLength, BinaryPrimitives.ReadInt32LittleEndian(Read(CountAt, sizeof(int))) * PackedFork.Length)));
    }

    private int StatesAt => HeaderLength + _forks.Value.Bytes.Length;

    /// <summary>The list has the lengths of files, so it is in shared memory with the page map, and not on the disk.</summary>
    public static string PathBeside(string map) => Path.ChangeExtension(map, "deferred");

    /// <summary>
    /// A fork of several segments is not deferred: <c>mdnblocks</c> takes any failure to open a later segment for the relation's end, so a
    /// full disk would hide rows. SLRUs and shared catalogs, which have no database, are few.
    /// </summary>
    public static bool CanDefer(PackedFork fork) => fork.Rel.DbOid != 0 && fork.Blocks <= RelPath.SegmentBlocks;

    /// <summary>A list in which all these forks are deferred.</summary>
    public static byte[] Encode(ForkSizes forks, PgVersion version)
    {
        var list = new byte[HeaderLength + forks.Bytes.Length + forks.Count];
        BinaryPrimitives.WriteUInt32LittleEndian(list, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(list.AsSpan(CountAt), forks.Count);
        Encoding.ASCII.GetBytes(RelPath.TablespaceVersionFolder(version), list.AsSpan(VersionFolderAt..(HeaderLength - 1)));
        forks.Bytes.CopyTo(list.AsSpan(HeaderLength));
        list.AsSpan(^forks.Count).Fill(1);
        return list;
    }

    /// <summary>Creates a fork's file if it is deferred. The caller must hold no file's lock.</summary>
    /// <exception cref="IOException">The file is still deferred.</exception>
    public void Settle(in RelFileLocator rel, Fork fork)
    {
        int entry = _forks.Value.IndexOf(rel, fork);
        if (entry < 0)
        {
            return;
        }

        _locks.Enter((ulong)entry);
        try
        {
            if (Read(StatesAt + entry, 1)[0] != 0)
            {
                long length = (long)_forks.Value.All[entry].Blocks * PageRedo.PageSize;
                string name = RelPath.RelationFile(_version, rel, fork);
                NativeFile.CreateSparse(Path.Combine(_root, name), length, _owner);
                _map.SetLength(name, length);
                RandomAccess.Write(_list, [0], StatesAt + entry);
            }
        }
        finally
        {
            _locks.Exit((ulong)entry);
        }
    }

    /// <summary>Returns a test for relations with a deferred main or init fork now. For one thread; fastest in ascending order.</summary>
    public Func<RelFileLocator, bool> Snapshot()
    {
        var forks = _forks.Value;
        byte[] states = Read(StatesAt, forks.Count);
        int next = 0;
        return rel => IsDeferred(rel, Fork.Main) || IsDeferred(rel, Fork.Init);

        bool IsDeferred(RelFileLocator rel, Fork fork)
        {
            var all = forks.All;
            bool isNext = next < all.Length && PackedFork.Compare(all[next], new PackedFork(rel, fork, 0)) == 0;
            int entry = isNext ? next : forks.IndexOf(rel, fork);
            next = entry + 1;
            return entry >= 0 && states[entry] != 0;
        }
    }

    public void Dispose() => _list.Dispose();

    private byte[] Read(int offset, int length)
    {
        var bytes = new byte[length];
        return RandomAccess.Read(_list, bytes, offset) == length ? bytes : throw new IOException("the list of deferred files is cut off");
    }
}
