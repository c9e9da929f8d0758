using System.Buffers.Binary;
using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// The relation files of lives that ended in a crash. A page that is asked for is taken from there when the log has not changed it since it was written, or since the last
/// checkpoint, which wrote all [I]; so a
/// restart in place costs storage little, and a start nothing: no file is looked at before somebody asks. Thread-safe.
/// </summary>
/// <remarks>Hints in such a page are as good as after a crash of a stock server. What is taken is no longer there: pages move, they are not copied.</remarks>
internal sealed class LeftPages : IDisposable
{
    private const int MostOpen = 256;
    private const long Step = 16 << 20;
    private const int FlagsAt = 10;
    private const int SpecialAt = 16;
    private const ushort AllVisible = 4; // PD_ALL_VISIBLE

    private readonly PgVersion _version;
    private readonly ChangedPages _changed;
    private readonly LogFacts _facts;
    private readonly List<LeftFolder> _folders;
    private readonly Lazy<Dictionary<(FileId File, uint Chunk), ChunkSums>>[] _sums;
    private readonly ConcurrentDictionary<(int Folder, PageKey File), Entry?> _files = [];
    private readonly Lock[] _taking = [.. Enumerable.Range(0, 64).Select(_ => new Lock())];
    private long _taken;
    private int _opened;
    private bool _isGone;

    /// <param name="folders">Discarded data directories, the newest first.</param>
    /// <param name="version">Of PostgreSQL.</param>
    /// <param name="changed">Where the log changed pages, in all those lives and this one.</param>
    /// <param name="facts">Which relations there are.</param>
    public LeftPages(IEnumerable<LeftFolder> folders, PgVersion version, ChangedPages changed, LogFacts facts)
    {
        (_version, _changed, _facts) = (version, changed, facts);
        _folders = [.. folders];
        _sums = [.. _folders.Select(folder => new Lazy<Dictionary<(FileId, uint), ChunkSums>>(folder.ReadSums))];
    }

    /// <summary>Pages taken so far.</summary>
    public long Taken => Volatile.Read(ref _taken);

    /// <summary>Takes a page of a main fork; false when it must come from storage.</summary>
    public bool TryTake(in PageKey key, Span<byte> page)
    {
        if (_folders.Count == 0 || key.Fork != Fork.Main || !_facts.Holds(key.Rel, 0))
        {
            return false;
        }

        // A prefetch and a read may want the same page, and who reads it while the other punches it gets half of it.
        lock (_taking[key.Block % _taking.Length])
        {
            return TryTakeFromAny(key, page);
        }
    }

    private bool TryTakeFromAny(in PageKey key, Span<byte> page)
    {
        for (int folder = 0; folder < _folders.Count; folder++)
        {
            if (Open(folder, key, out bool isKept) is not { } file)
            {
                continue;
            }

            long offset = key.Block % RelPath.SegmentBlocks * (long)PageRedo.PageSize;
            try
            {
                // A page that was dropped, torn by the crash, damaged or taken already does not have its checksum.
                _sums[folder].Value.TryGetValue((file.Id, (uint)(offset / PageMap.ChunkLength)), out var sums);
                uint sum = sums[(int)(key.Block % PageMap.ChunkPages)];
                if (sum <= PageSum.Zeros || RandomAccess.Read(file.Handle, page, offset) != PageRedo.PageSize || PageSum.Of(page) != sum)
                {
                    continue;
                }

                if (!IsCurrent(key, page, _folders[folder]))
                {
                    return false; // older folders have nothing newer
                }

                NativeFile.PunchHole(file.Handle, offset, PageRedo.PageSize);
                Interlocked.Increment(ref _taken);
                return true;
            }
            catch (Exception e) when (e is IOException or ObjectDisposedException)
            {
                return false;
            }
            finally
            {
                if (!isKept)
                {
                    file.Handle.Dispose();
                }
            }
        }

        return false;
    }

    /// <summary>Gives up pages, from the ends of files, until so many bytes are free.</summary>
    /// <returns>Bytes freed.</returns>
    public long Free(long wanted)
    {
        long freed = 0;
        for (int folder = _folders.Count - 1; folder >= 0 && freed < wanted && !_isGone; folder--)
        {
            foreach (string path in Directory.Exists(_folders[folder].Path) ? Directory.EnumerateFiles(_folders[folder].Path, "*", LocalFiles.Everything) : [])
            {
                for (long has = LocalFiles.AllocatedOf(path); has > 0 && freed < wanted;)
                {
                    using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
                    RandomAccess.SetLength(file, Math.Max(0, RandomAccess.GetLength(file) - Step));
                    long left = LocalFiles.AllocatedOf(path);
                    freed += has - left;
                    has = RandomAccess.GetLength(file) == 0 ? 0 : left;
                }

                if (freed >= wanted)
                {
                    break;
                }
            }
        }

        _isGone = freed < wanted;
        return freed;
    }

    public void Dispose()
    {
        foreach (var file in _files.Values)
        {
            file?.Handle.Dispose();
        }
    }

    private bool IsCurrent(in PageKey key, ReadOnlySpan<byte> page, LeftFolder folder)
    {
        ulong lsn = ((ulong)BinaryPrimitives.ReadUInt32LittleEndian(page) << 32) | BinaryPrimitives.ReadUInt32LittleEndian(page[4..]);
        var (changed, flagged) = _changed.Last(key);

        // A sequence may have handed out more values, without WAL, since its page was written.
        if (lsn > folder.End || changed > Math.Max(lsn, folder.Written) || SequencePage.Is(page))
        {
            return false;
        }

        bool mayLackFlag = flagged > Math.Max(lsn, folder.Written) && BinaryPrimitives.ReadUInt16LittleEndian(page[SpecialAt..]) == PageRedo.PageSize;
        return !mayLackFlag || (BinaryPrimitives.ReadUInt16LittleEndian(page[FlagsAt..]) & AllVisible) != 0;
    }

    /// <summary>Null when there is no such file. The first ones stay open: few files have most pages.</summary>
    private Entry? Open(int folder, in PageKey key, out bool isKept)
    {
        isKept = true;
        var file = key with { Block = key.Block / RelPath.SegmentBlocks };
        if (_files.TryGetValue((folder, file), out var known))
        {
            return known;
        }

        string name = RelPath.RelationFile(_version, key.Rel, Fork.Main, file.Block), path = Path.Combine(_folders[folder].Path, name);
        if (!File.Exists(path))
        {
            _files.TryAdd((folder, file), null);
            return null;
        }

        var opened = new Entry(File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete), FileId.Of(name));
        isKept = Interlocked.Increment(ref _opened) <= MostOpen && _files.TryAdd((folder, file), opened);
        return opened;
    }

    private sealed record Entry(SafeFileHandle Handle, FileId Id);
}
