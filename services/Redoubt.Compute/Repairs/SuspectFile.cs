using System.Buffers.Binary;
using System.Collections.Concurrent;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Physical;
using Redoubt.Compute.Postgres;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Repairs;

/// <summary>A sequence or a BRIN index that storage may have built from stock PostgreSQL's incomplete WAL.</summary>
/// <param name="Sequence">The stored <c>last_value</c> and <c>log_cnt</c>; null for an index.</param>
internal sealed record SuspectFile(RelFileLocator Rel, (long LastValue, long Unlogged)? Sequence)
{
    private const uint FirstUserFile = 16384; // FirstNormalObjectId, access/transam.h
    private const ushort BrinMetaPage = 0xF091; // access/brin_page.h, the page's last two bytes
    private const uint BrinMagic = 0xA8109CFA;
    private const int PageHeaderLength = 24;
    private const int RequestsAtOnce = 4;

    /// <summary>Reads the first page of each relation that has one page, or that came from its database's template.</summary>
    public static async Task<IReadOnlyList<SuspectFile>> FindAsync(BootstrapData data, PageFetcher fetcher, CancellationToken stop)
    {
        // Pages that a physical import's base backup has copied are complete. Only those changed by later WAL are suspect.
        var wholeUpTo = new Lsn(PhysicalRecord.Find(data.Files)?.BackupStart ?? 0);
        var candidates = data.Forks
            .Where(f => f is { Fork: Fork.Main, Blocks: > 0, Rel.RelNumber: >= FirstUserFile } && (f.Blocks == 1 || IsCopied(f.Rel))
                && !data.Forks.IsUnlogged(f.Rel))
            .All.ToArray().Select(fork => new PageKey(fork.Rel, Fork.Main, 0));
        var found = new ConcurrentQueue<SuspectFile>();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = RequestsAtOnce, CancellationToken = stop };
        await Parallel.ForEachAsync(candidates.Chunk(PageStream.MaxPages), parallel, (keys, _) =>
        {
            byte[] pages = new byte[keys.Length * PageRedo.PageSize];
            fetcher.Get(keys, pages, waits: true);
            for (int i = 0; i < keys.Length; i++)
            {
                if (Of(keys[i].Rel, pages.AsSpan(i * PageRedo.PageSize, PageRedo.PageSize), wholeUpTo) is { } suspect)
                {
                    found.Enqueue(suspect);
                }
            }

            return ValueTask.CompletedTask;
        }).ConfigureAwait(false);
        return [.. found];
    }

    /// <summary>One counter numbers files and databases, and a copy keeps the numbers of its template's files.</summary>
    private static bool IsCopied(in RelFileLocator rel) => rel.RelNumber < rel.DbOid;

    private static SuspectFile? Of(in RelFileLocator rel, ReadOnlySpan<byte> page, Lsn wholeUpTo)
    {
        if (SequencePage.LsnOf(page) <= wholeUpTo)
        {
            return null;
        }

        if (SequencePage.Is(page))
        {
            // A stored log_cnt above 0 can only come from the record that created the file, because nextval and setval log 0.
            return SequencePage.Read(page) is { Unlogged: > 0 } values ? new SuspectFile(rel, values) : null;
        }

        bool isBrin = BinaryPrimitives.ReadUInt16LittleEndian(page[^sizeof(ushort)..]) == BrinMetaPage
            && BinaryPrimitives.ReadUInt32LittleEndian(page[PageHeaderLength..]) == BrinMagic;
        return isBrin && IsCopied(rel) ? new SuspectFile(rel, null) : null;
    }
}
