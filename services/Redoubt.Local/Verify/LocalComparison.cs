using Microsoft.Win32.SafeHandles;
using Redoubt.Local.Clusters;
using Redoubt.Local.Verify.Pages;
using Redoubt.Processes.PageMaps;
using Redoubt.Protocol;
using Redoubt.Wal;
using PageMap = Redoubt.Processes.PageMaps.PageMap;

namespace Redoubt.Local.Verify;

/// <summary>
/// Compares the compute's local pages with storage's, by <see cref="PageComparison"/>. When the two are not of the
/// same point in the WAL, or differ, they are looked at again after a checkpoint: PostgreSQL's must then be of the LSN that storage's was
/// before, or newer. A difference counts when both pages have stayed as they were; a page that somebody goes on writing is not checked.
/// </summary>
internal sealed class LocalComparison(
    string dataDir, PageMap map, RelationKinds kinds, GroupRouter router, LocalComparison.Fetch fetch, VerifyReport report)
{
    private const int Batch = 128;
    private const int Rounds = 4;
    private const uint BlocksPerFile = (1 << 30) / PageRedo.PageSize;
    private const string InUse = "the compute has changed them meanwhile, or has not written its last change yet";
    private const string Gone = "they have left the compute's disk meanwhile, or fail their checksums and will be fetched again";
    private static readonly byte[] Zeros = new byte[PageRedo.PageSize];
    private readonly string _data = Path.Combine(dataDir, "pgdata");
    private readonly byte[] _local = new byte[PageRedo.PageSize];
    private readonly ServerHints _hints = new(router, fetch);

    /// <summary>Gets pages of one group.</summary>
    internal delegate Task<Fetched> Fetch(int group, IReadOnlyList<PageKey> keys, CancellationToken cancellation);

    /// <summary>Storage's pages at an LSN.</summary>
    internal readonly record struct Fetched(Lsn At, ReadOnlyMemory<byte> Pages, ReadOnlyMemory<byte> Found)
    {
        public bool Has(int index) => Found.Span[index] != 0;

        /// <summary>Zeros if storage has no such page.</summary>
        public ReadOnlyMemory<byte> Page(int index) => Has(index) ? Pages.Slice(index * PageRedo.PageSize, PageRedo.PageSize) : Zeros;
    }

    /// <summary>Pages compared.</summary>
    public long Compared { get; private set; }

    /// <summary>Compares all, in rounds.</summary>
    /// <param name="checkpoint">Makes PostgreSQL write what it changed.</param>
    /// <param name="cancellation">Ends it early.</param>
    public async Task RunAsync(Func<Task<Checkpoints.Written>> checkpoint, CancellationToken cancellation)
    {
        int slruFiles = SlruFile.Enumerate(_data).Count();
        report.NotChecked.Add("files", "a compute's files of transaction status have no LSN to compare them at", slruFiles);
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
                        if (await CompareAsync(batch[i], pages, i, written.Upto, round == Rounds, cancellation) is { } open)
                        {
                            again.Add(open);
                        }
                    }
                }
            }

            if (again.Count > 0)
            {
                written = await checkpoint();
                foreach (var page in again.Where(page => page.Local > written.End))
                {
                    Differs(page.Key, $"PostgreSQL's page has LSN {page.Local}, but its WAL ends at {written.End}");
                }

                again.RemoveAll(page => page.Local > written.End);
            }

            waiting = again;
        }
    }

    /// <summary>A page of a file.</summary>
    /// <param name="File">The file.</param>
    /// <param name="Block">Which page of the relation.</param>
    /// <param name="Local">Its LSN when it was looked at last.</param>
    /// <param name="Stored">Storage's at that time.</param>
    /// <param name="At">Where storage was read then.</param>
    /// <param name="Hash">Of both pages then.</param>
    private readonly record struct LocalPage(
        RelationFile File, uint Block, Lsn Local = default, Lsn Stored = default, Lsn At = default, int Hash = 0)
    {
        public PageKey Key => new(File.Rel, File.Fork, Block);

        /// <summary>It is the first page after the file's end, which storage must not have.</summary>
        public bool IsBeyondEnd { get; init; }
    }

    /// <summary>Every page that is local, and that the WAL describes.</summary>
    private IEnumerable<LocalPage> Enumerate()
    {
        var files = RelationFile.Enumerate(_data).Where(file => !file.IsTemporary).ToList();
        var withInitFork = files.Where(file => file.Fork == Fork.Init).Select(file => file.Rel).ToHashSet();
        foreach (var file in files)
        {
            var blocks = LocalBlocks(file);
            bool isLogged = kinds.Find(file.Rel)?.Logged ?? !withInitFork.Contains(file.Rel);
            if (file.Fork == Fork.FreeSpaceMap || (file.Fork != Fork.Init && !isLogged))
            {
                report.NotChecked.Add(NotChecked.Pages, isLogged ? PageComparison.FreeSpaceMaps : PageComparison.Unlogged, blocks.Count);
                continue;
            }

            foreach (uint block in blocks)
            {
                yield return new LocalPage(file, block);
            }

            if (file.Fork == Fork.Main && EndOf(file) is { } end && end - file.FirstBlock < BlocksPerFile)
            {
                yield return new LocalPage(file, end) { IsBeyondEnd = true };
            }
        }
    }

    /// <summary>Null for a file that is gone meanwhile.</summary>
    private uint? EndOf(RelationFile file)
    {
        long? length = map.Look(IdOf(file), MapEntry.OfFile) is { Serial: not 0 } entry ? entry.Length : null;
        length ??= new FileInfo(file.Path) is { Exists: true } info ? info.Length : null;
        return file.FirstBlock + (uint?)(length / PageRedo.PageSize);
    }

    /// <summary>A file that lacks a page of storage is too short, unless the relation was truncated or has grown meanwhile.</summary>
    private LocalPage? CompareEnd(LocalPage before, Fetched pages, int index, Lsn written, bool last)
    {
        Lsn stored = BufferMask.LsnOf(pages.Page(index).Span);
        if (!stored.IsValid || EndOf(before.File) != before.Block)
        {
            return null;
        }

        if (stored == before.Stored && stored <= written && written <= pages.At)
        {
            Differs(before.Key, "PostgreSQL's file ends before this page of storage");
            return null;
        }

        report.NotChecked.Add(NotChecked.Pages, InUse, last ? 1 : 0);
        return last ? null : before with { Stored = stored };
    }

    /// <summary>The masks hide the hints that only the server has.</summary>
    private async Task CheckHintsAsync(PageKey key, ReadOnlyMemory<byte> stored, CancellationToken cancellation)
    {
        byte? rmgr = key.Fork == Fork.Main ? kinds.FindAnywhere(key.Rel)?.Rmgr : null;
        if (rmgr is RmgrId.Heap or RmgrId.Heap2
            && await _hints.IsAnyFalseAsync(UnloggedHints.OutcomesOnlyOnServer(stored.Span, _local), cancellation))
        {
            Differs(key, "PostgreSQL's page has a hint bit that pg_xact contradicts");
            return;
        }

        Compared++;
        if (rmgr is { } index && UnloggedHints.HasDeadOnlyOnServer(index, stored.Span, _local))
        {
            report.NotChecked.Add("index pages", "whether the entries that only the compute has marked dead are so");
        }
    }

    private FileId IdOf(RelationFile file) => FileId.Of(Path.GetRelativePath(_data, file.Path));

    private List<uint> LocalBlocks(RelationFile file)
    {
        var id = IdOf(file);
        int blocks = (int)(map.Look(id, MapEntry.OfFile).Length / PageRedo.PageSize);
        var local = Enumerable.Range(0, blocks).Where(block => map.SumOf(id, block) != PageSum.Absent);
        return [.. local.Select(block => file.FirstBlock + (uint)block)];
    }

    /// <summary>Returns the page if it has to be looked at again.</summary>
    private async ValueTask<LocalPage?> CompareAsync(
        LocalPage before, Fetched pages, int index, Lsn written, bool last, CancellationToken cancellation)
    {
        if (before.IsBeyondEnd)
        {
            return CompareEnd(before, pages, index, written, last);
        }

        var key = before.Key;
        var stored = pages.Page(index);
        if (!ReadLocal(before, _local))
        {
            report.NotChecked.Add(NotChecked.Pages, Gone);
            return null;
        }

        var page = before with { Local = BufferMask.LsnOf(_local), Stored = BufferMask.LsnOf(stored.Span), At = pages.At };

        // A clean stop logs a sequence's exact value, and leaves the local page as it is.
        if (page.Local < page.Stored && SequencePage.IsExactVersion(stored.Span, _local))
        {
            Compared++;
            return null;
        }

        // An init fork never changes, whatever its LSN is.
        bool isOlder = page.Local < page.Stored && key.Fork != Fork.Init;
        if (page.Local < before.Stored && before.Stored <= written && key.Fork != Fork.Init)
        {
            Differs(key, $"PostgreSQL's page has LSN {page.Local}, but must have at least {before.Stored}");
            return null;
        }

        // A local page with a newer LSN that storage has passed must be equal too: some records advance the LSN on a primary alone.
        if (isOlder || page.Local > pages.At)
        {
            report.NotChecked.Add(NotChecked.Pages, InUse, last ? 1 : 0);
            return last ? null : page;
        }

        var verdict = PageComparison.Compare(key, kinds.FindAnywhere(key.Rel), stored.Span, _local, out _);
        if (verdict == PageVerdict.Same || (verdict == PageVerdict.MapBitsDiffer && await AreBitsTrueAsync(key, stored, cancellation)))
        {
            await CheckHintsAsync(key, stored, cancellation);
            return null;
        }

        if (PageComparison.ReasonOf(verdict) is { } reason)
        {
            report.NotChecked.Add(NotChecked.Pages, reason);
            return null;
        }

        page = page with { Hash = Hash(_local, stored.Span) };
        if (!last)
        {
            return page;
        }

        // Visibility changes without a new LSN. It is settled only if a checkpoint lies between the two readings of storage.
        bool hasNoLsn = verdict is PageVerdict.MapBitsDiffer or PageVerdict.AllVisibleInRedo or PageVerdict.AllVisibleOnServer;
        bool mayBeTruncated = !pages.Has(index) && written < before.At; // a replica has not replayed that far
        if (page.Hash != before.Hash || mayBeTruncated || (hasNoLsn && (written < before.At || page.At < written)))
        {
            report.NotChecked.Add(NotChecked.Pages, InUse);
        }
        else
        {
            Conclude(page, verdict, pages.Has(index));
        }

        return null;
    }

    private void Conclude(in LocalPage page, PageVerdict verdict, bool isStored)
    {
        if (verdict == PageVerdict.AllVisibleOnServer)
        {
            report.NotChecked.Add(NotChecked.Pages, "only the compute has marked them all-visible, as when a crash has lost that record");
            return;
        }

        string how = verdict switch
        {
            PageVerdict.SequenceBehind => "storage's sequence is behind PostgreSQL's, and would return values again",
            PageVerdict.MapBitsDiffer => "PostgreSQL's page and storage's differ in a visibility bit that the table's page contradicts",
            _ when isStored => $"PostgreSQL's page and storage's differ at {page.Local}",
            _ => $"PostgreSQL has it at {page.Local}, storage has no such page at {page.At}",
        };
        Differs(page.Key, how);
    }

    /// <summary>Whether the heap's pages in storage bear out every bit that only one of the two maps has.</summary>
    /// <remarks>
    /// A map may lack true bits. A replica clears some when it replays records that are older than the map it has fetched, and keeps
    /// that map when it is promoted. Storage lacks those of a database that release 0.4.0 or earlier has copied.
    /// </remarks>
    private async Task<bool> AreBitsTrueAsync(PageKey map, ReadOnlyMemory<byte> stored, CancellationToken cancellation)
    {
        var claims = HeapVisibilityBits.Differences(map.Block, stored.Span, _local)
            .Select(difference => (Key: new PageKey(map.Rel, Fork.Main, difference.Block), difference.Bits));
        foreach (var group in claims.GroupBy(claim => router.GroupOf(claim.Key)))
        {
            foreach (var batch in group.Chunk(Batch))
            {
                var heap = await fetch(group.Key, [.. batch.Select(claim => claim.Key)], cancellation);
                if (batch.Where((claim, i) => !HeapVisibilityBits.AreTrue(claim.Bits, heap.Page(i).Span)).Any())
                {
                    return false;
                }
            }
        }

        return true;
    }

    private void Differs(in PageKey key, string how)
    {
        Compared++;
        var kind = kinds.Find(key.Rel);
        var fix = kind is { IsIndex: true } index ? VerifyReport.Fix.Reindex(index.Database, index.QualifiedName) : null;
        report.Mismatch($"{kind?.Name ?? "unknown relation"} ({key}): {how}", fix);
    }

    private static int Hash(ReadOnlySpan<byte> local, ReadOnlySpan<byte> stored)
    {
        var hash = default(HashCode);
        hash.AddBytes(local);
        hash.AddBytes(stored);
        return hash.ToHashCode();
    }

    /// <summary>False when the page is not here any more.</summary>
    private bool ReadLocal(in LocalPage page, Span<byte> into)
    {
        using var handle = Open(page.File);
        return handle is not null && map.TryRead(handle, IdOf(page.File), page.Block - page.File.FirstBlock, into);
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
