using System.Runtime.CompilerServices;
using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Restore;

/// <summary>What a segment gives to a volume that is made from one of its snapshots.</summary>
internal sealed class PinnedPages(SegmentContext context, SegmentLedger ledger, PageReads reads) : IPinnedPages
{
    private const int ChunkBytes = 512 << 10;
    private const int PagesPerChunk = 64;

    /// <summary>Chunks that are read concurrently while no writer needs the disk and the CPUs. A single reader mostly waits for the disk.</summary>
    private const int ChunksAheadAtRest = 6;

    /// <summary>Keys that are looked at before the store is let go again: pages that are newer than the snapshot may be many.</summary>
    private const int MostLooked = 4096;

    /// <summary>CRC-32C of what a chunk carries.</summary>
    public static uint Checksum(PinnedPagesChunk chunk) => Crc32C.Compute(chunk.Pages.Span) ^ Crc32C.Compute(chunk.Keys.Span);

    /// <exception cref="StoreCorruptException">The chunk is damaged.</exception>
    public static void Require(PinnedPagesChunk chunk)
    {
        if (Checksum(chunk) != chunk.Crc32C || chunk.Keys.Length / PageKey.EncodedLength * PageRedo.PageSize != chunk.Pages.Length)
        {
            throw new StoreCorruptException("a chunk of pages arrived corrupt");
        }
    }

    /// <summary>Everything but the pages of relations. All of it has the snapshot's LSN; pages are images.</summary>
    public async IAsyncEnumerable<BaseChunk> BaseAsync(GetBaseRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var pin = ledger.BeginPinnedRead(request.Pin);
        try
        {
            await reads.AwaitAppliedAsync(pin.GroupEnd, cancellation).ConfigureAwait(false);
            var options = context.Options;
            var chunk = new BaseChunk
            {
                Pin = pin.ToMessage(),
                PgVersion = (uint)options.PgVersion,
                Copies = (uint)options.Shape.Copies,
                WriteQuorum = (uint)options.Shape.WriteQuorum,
                ReadQuorum = (uint)options.Shape.ReadQuorum,
                Groups = (uint)options.Shape.Groups,
            };
            var rows = new StoreRows();
            ulong blocks;
            using (var lease = reads.Acquire(pin.GroupEnd))
            {
                blocks = PinnedRows.Read(lease.Store, pin, rows.Add);

                // Advice without versions: wrong where the heap has changed since, and then no worse than nothing.
                var key = new byte[StoreKeys.StripeLength];
                foreach (var (stripe, space) in lease.Store.FreeSpace.Rows([]))
                {
                    StoreKeys.WriteStripe(key, StoreKeys.FreeSpace, stripe);
                    rows.Add(key, space.Bytes);
                }
            }

            chunk.Pages = blocks / (ulong)options.Shape.Groups;
            var page = new byte[PageRedo.PageSize];
            var row = new byte[StoreKeys.PageLength];
            PageKey? after = null;
            do
            {
                (var keys, after) = NextKeys(pin, after, slru: true, _ => true);
                foreach (var key in keys)
                {
                    var found = new byte[1];
                    await reads.ReadPinnedAsync(pin, new[] { key }, page, found, cancellation).ConfigureAwait(false);
                    if (found[0] == 1)
                    {
                        StoreKeys.WritePage(row, key, pin.At, StoreKeys.AfterAll);
                        rows.Add(row, RowValue.OfImage(page));
                    }
                }
            }
            while (after is not null);

            ledger.RequireHeld(pin);
            foreach (var piece in rows.Pieces(ChunkBytes))
            {
                chunk.Rows = UnsafeByteOperations.UnsafeWrap(piece.Bytes);
                chunk.Crc32C = Crc32C.Compute(piece.Bytes.Span);
                chunk.Last = piece.IsLast;
                yield return chunk;
                chunk = new BaseChunk();
            }
        }
        finally
        {
            ledger.EndPinnedRead(pin.At);
        }
    }

    /// <summary>Pages at a snapshot.</summary>
    public async Task<GetPagesReply> PagesAsync(GetPinnedPagesRequest request, CancellationToken cancellation)
    {
        var pin = ledger.BeginPinnedRead(request.Pin);
        try
        {
            var keys = reads.ParseKeys(request.Keys.Span);
            var pages = new byte[keys.Length * PageRedo.PageSize];
            var found = new byte[keys.Length];
            await reads.ReadPinnedAsync(pin, keys, pages, found, cancellation).ConfigureAwait(false);
            return new GetPagesReply { Pages = UnsafeByteOperations.UnsafeWrap(pages), Found = UnsafeByteOperations.UnsafeWrap(found) };
        }
        finally
        {
            ledger.EndPinnedRead(pin.At);
        }
    }

    /// <summary>All pages of relations at a snapshot, in key order.</summary>
    /// <exception cref="SegmentNotReadyException">This copy is itself made from a snapshot, and does not know all of its pages yet.</exception>
    public async IAsyncEnumerable<PinnedPagesChunk> AllAsync(FetchPinnedPagesRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (context.Hydration.Current is not null)
        {
            throw new SegmentNotReadyException(NotReadyReason.NotApplied, $"{context.Name} is itself being copied from a snapshot; its pages can be copied when that is done");
        }

        var pin = ledger.BeginPinnedRead(request.Pin);
        var started = new Queue<Task<PinnedPagesChunk>>();
        try
        {
            // The keys are listed before any page is read.
            await reads.AwaitAppliedAsync(pin.GroupEnd, cancellation).ConfigureAwait(false);
            PageKey? after = request.After.Length == PageKey.EncodedLength ? PageKey.Read(request.After.Span) : null;
            Predicate<PageKey> isWanted = _ => true;
            if (request.OfGroups > 0)
            {
                var router = new GroupRouter((int)request.OfGroups);
                isWanted = key => router.GroupOf(key) == request.OnlyGroup;
            }

            bool last = false;
            while (!last)
            {
                cancellation.ThrowIfCancellationRequested();
                (var keys, after) = NextKeys(pin, after, slru: false, isWanted);
                last = after is null;
                bool isLast = last, isBusy = context.Budget.Slowdown > 1;

                // The caller's thread has the priority of background work; the pool's threads do not.
                started.Enqueue(isBusy ? ReadAsync(pin, keys, isLast, cancellation) : Task.Run(() => ReadAsync(pin, keys, isLast, cancellation), cancellation));
                while (started.Count > (last || isBusy ? 0 : ChunksAheadAtRest))
                {
                    yield return await started.Dequeue().ConfigureAwait(false);
                }
            }
        }
        finally
        {
            // No read may outlast the hold on the snapshot's versions.
            await ((Task)Task.WhenAll(started)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ledger.EndPinnedRead(pin.At);
        }
    }

    private async Task<PinnedPagesChunk> ReadAsync(SnapshotPin pin, List<PageKey> keys, bool last, CancellationToken cancellation)
    {
        var pages = new byte[keys.Count * PageRedo.PageSize];
        var found = new byte[keys.Count];
        await reads.ReadPinnedAsync(pin, keys.ToArray(), pages, found, cancellation).ConfigureAwait(false);
        return Chunk(keys, pages, found, last);
    }

    /// <summary>Keys of some pages that the snapshot may have, from the one after a key on.</summary>
    /// <returns>The keys, and the one behind which to go on; null: there are no more.</returns>
    private (List<PageKey> Keys, PageKey? Next) NextKeys(SnapshotPin pin, PageKey? after, bool slru, Predicate<PageKey> isWanted)
    {
        using var lease = reads.Acquire(pin.GroupEnd);
        using var view = new PageView(lease.Store, walk: true);
        var keys = new List<PageKey>();
        for (int looked = 0; keys.Count < PagesPerChunk && looked < MostLooked; looked++)
        {
            if (view.NextPage(after, pin.At, out bool isOld) is not { } key || (slru && !key.IsSlru))
            {
                return (keys, null);
            }

            after = key;
            if (key.IsSlru == slru && isOld && isWanted(key))
            {
                keys.Add(key);
            }
        }

        return (keys, after);
    }

    private static PinnedPagesChunk Chunk(List<PageKey> keys, byte[] pages, byte[] found, bool last)
    {
        int count = 0;
        var encoded = new byte[keys.Count * PageKey.EncodedLength];
        for (int i = 0; i < keys.Count; i++)
        {
            if (found[i] == 1)
            {
                keys[i].Write(encoded.AsSpan(count * PageKey.EncodedLength));
                if (count < i)
                {
                    pages.AsSpan(i * PageRedo.PageSize, PageRedo.PageSize).CopyTo(pages.AsSpan(count * PageRedo.PageSize));
                }

                count++;
            }
        }

        var chunk = new PinnedPagesChunk
        {
            Keys = UnsafeByteOperations.UnsafeWrap(encoded.AsMemory(0, count * PageKey.EncodedLength)),
            Pages = UnsafeByteOperations.UnsafeWrap(pages.AsMemory(0, count * PageRedo.PageSize)),
            Last = last,
        };
        chunk.Crc32C = Checksum(chunk);
        return chunk;
    }
}
