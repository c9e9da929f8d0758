using Microsoft.Win32.SafeHandles;
using Redoubt.Local.Clusters;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Verify;
using Redoubt.Verify.Masks;
using Redoubt.Verify.Pages;
using Redoubt.Wal;

namespace Redoubt.Local.Verify;

/// <summary>
/// Compares the pages that are data in the compute's files with storage's, masked as PostgreSQL masks pages when it checks redo: hint bits
/// and unused space differ by right. When the two are of different LSNs they are looked at again after a checkpoint: PostgreSQL's must then be of the LSN that storage's was
/// before, or newer. What stays different because somebody goes on writing is not comparable.
/// </summary>
internal sealed class LocalComparison(string dataDir, RelationKinds kinds, GroupRouter router, Action<string> say)
{
    private const int Batch = 128;
    private const int Rounds = 4;
    private static readonly Lsn FirstRealLsn = new(0x1000000);
    private readonly string _data = Path.Combine(dataDir, "pgdata");

    /// <summary>Storage's pages at an LSN.</summary>
    internal readonly record struct Fetched(Lsn At, ReadOnlyMemory<byte> Pages, ReadOnlyMemory<byte> Found);

    /// <summary>Pages compared.</summary>
    public long Compared { get; private set; }

    /// <summary>Pages that differ at the same LSN, that storage lacks, or that are of an LSN at which they cannot be.</summary>
    public long Mismatches { get; private set; }

    /// <summary>Pages without a log (unlogged relations, fresh pages) or never at rest.</summary>
    public long Skipped { get; private set; }

    /// <summary>Compares all, in rounds.</summary>
    /// <param name="fetch">Gets pages of one group.</param>
    /// <param name="checkpoint">Makes PostgreSQL write what it changed.</param>
    /// <param name="cancellation">Ends it early.</param>
    public async Task RunAsync(Func<int, IReadOnlyList<PageKey>, CancellationToken, Task<Fetched>> fetch, Func<Task<Checkpoints.Written>> checkpoint, CancellationToken cancellation)
    {
        var waiting = Enumerate().ToList();
        var written = default(Checkpoints.Written);
        for (int round = 1; waiting.Count > 0; round++)
        {
            var again = new List<LocalPage>();
            foreach (var group in waiting.GroupBy(page => router.GroupOf(page.Key)))
            {
                foreach (var batch in group.Chunk(Batch))
                {
                    var pages = await fetch(group.Key, [.. batch.Select(page => page.Key)], cancellation);
                    for (int i = 0; i < batch.Length; i++)
                    {
                        if (!Compare(ref batch[i], pages.Pages.Slice(i * PageRedo.PageSize, PageRedo.PageSize).Span, pages.Found.Span[i] != 0, pages.At, written.Upto, round == Rounds))
                        {
                            again.Add(batch[i]);
                        }
                    }
                }
            }

            if (again.Count > 0)
            {
                written = await checkpoint();
                again.RemoveAll(page => page.Local > written.End && Differs(page.Key, $"PostgreSQL's page has LSN {page.Local}, but its WAL ends at {written.End}"));
            }

            waiting = again;
        }
    }

    /// <summary>A page of a file.</summary>
    /// <param name="File">The file.</param>
    /// <param name="Block">Which page of the relation.</param>
    /// <param name="Local">Its LSN when it was looked at last.</param>
    /// <param name="Stored">Storage's at that time.</param>
    private readonly record struct LocalPage(RelationFile File, uint Block, Lsn Local, Lsn Stored)
    {
        public PageKey Key => new(File.Rel, File.Fork, Block);
    }

    /// <summary>Every page that is data, not a hole, of logged relations. Free-space maps are hints and not compared.</summary>
    private IEnumerable<LocalPage> Enumerate()
    {
        foreach (var file in RelationFile.Enumerate(_data))
        {
            if (file.IsTemporary || file.Fork == Fork.FreeSpaceMap || (file.Fork != Fork.Init && kinds.Find(file.Rel) is { Logged: false }))
            {
                continue;
            }

            foreach (uint block in DataBlocks(file))
            {
                yield return new LocalPage(file, block, Lsn.Invalid, Lsn.Invalid);
            }
        }
    }

    private static List<uint> DataBlocks(RelationFile file)
    {
        var blocks = new List<uint>();
        using var handle = Open(file);
        if (handle is null)
        {
            return blocks;
        }

        long length = RandomAccess.GetLength(handle);
        for (long? next = NativeFile.SeekData(handle, 0); next is { } at && at < length; next = NativeFile.SeekData(handle, at))
        {
            long end = Math.Min(NativeFile.SeekHole(handle, at), length);
            for (at = at / PageRedo.PageSize * PageRedo.PageSize; at + PageRedo.PageSize <= end; at += PageRedo.PageSize)
            {
                blocks.Add(file.FirstBlock + (uint)(at / PageRedo.PageSize));
            }

            at = Math.Max(at, end);
        }

        return blocks;
    }

    /// <summary>True when there is nothing more to say about this page.</summary>
    private bool Compare(ref LocalPage page, ReadOnlySpan<byte> stored, bool found, Lsn at, Lsn written, bool last)
    {
        Span<byte> local = stackalloc byte[PageRedo.PageSize];
        if (!ReadLocal(page, local))
        {
            return Skip();
        }

        var before = page;
        page = page with { Local = PageLsn(local), Stored = found ? PageLsn(stored) : Lsn.Invalid };
        if (page.Local < FirstRealLsn && page.Stored < FirstRealLsn)
        {
            return Skip(); // added but never filled, or of a relation whose changes are not logged
        }

        // A clean stop logs a sequence's exact value, and leaves the local page as it is.
        if (found && page.Local < page.Stored && SequencePage.IsExactVersion(stored, local))
        {
            Compared++;
            return true;
        }

        if (page.Local < before.Stored && before.Stored <= written)
        {
            return Differs(page.Key, $"PostgreSQL's page has LSN {page.Local}, but must have at least {before.Stored}");
        }

        if (page.Local != page.Stored && (found || page.Local > at))
        {
            return last && Skip();
        }

        if (found && Equal(page.Key, local, stored))
        {
            Compared++;
            return true;
        }

        // A visibility map changes without a new LSN, and hint bits may be half way: only what stays different counts.
        return last && Differs(page.Key, found ? $"PostgreSQL's page and storage's differ at {page.Local}" : $"PostgreSQL has it at {page.Local}, storage has no such page at {at}");
    }

    private bool Differs(in PageKey key, string how)
    {
        Compared++;
        Mismatches++;
        say($"{kinds.Find(key.Rel)?.Name ?? "unknown relation"} ({key}): {how}");
        return true;
    }

    private bool Skip()
    {
        Skipped++;
        return true;
    }

    private bool Equal(in PageKey key, ReadOnlySpan<byte> local, ReadOnlySpan<byte> stored)
    {
        Span<byte> a = stackalloc byte[PageRedo.PageSize], b = stackalloc byte[PageRedo.PageSize];
        local.CopyTo(a);
        stored.CopyTo(b);
        if (a.SequenceEqual(b))
        {
            return true;
        }

        byte rmgr = key.Fork == Fork.VisibilityMap ? RmgrId.Generic : kinds.FindAnywhere(key.Rel)?.Rmgr ?? RmgrId.Generic;
        if (rmgr == RmgrId.Sequence)
        {
            // The log runs up to 32 values ahead of the page.
            return true;
        }

        try
        {
            PageMask.Apply(rmgr, a, key.Block);
            PageMask.Apply(rmgr, b, key.Block);
            UnloggedHints.Hide(rmgr, a, key.Block);
            UnloggedHints.Hide(rmgr, b, key.Block);
        }
        catch (InvalidPageException)
        {
            return false;
        }

        return a.SequenceEqual(b);
    }

    private static Lsn PageLsn(ReadOnlySpan<byte> page) => new(
        ((ulong)System.Buffers.Binary.BinaryPrimitives.ReadUInt32LittleEndian(page) << 32) | System.Buffers.Binary.BinaryPrimitives.ReadUInt32LittleEndian(page[4..]));

    /// <summary>False when the page is not here any more.</summary>
    private static bool ReadLocal(in LocalPage page, Span<byte> into)
    {
        using var handle = Open(page.File);
        long at = (long)(page.Block - page.File.FirstBlock) * PageRedo.PageSize;
        return handle is not null && RandomAccess.Read(handle, into, at) == PageRedo.PageSize
            && (into.ContainsAnyExcept((byte)0) || (NativeFile.SeekData(handle, at) == at && RandomAccess.Read(handle, into, at) == PageRedo.PageSize)); // zeros are data, or a page that was evicted
    }

    /// <summary>Null for a file that is gone meanwhile.</summary>
    private static SafeFileHandle? Open(RelationFile file)
    {
        try
        {
            return File.OpenHandle(file.Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }
}
