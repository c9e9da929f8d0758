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
    public const int ChunkBytes = 512 << 10;
    private const int PagesPerChunk = 64;
    private const int StripesPerChunk = 3000;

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
        var pin = ledger.Horizon.BeginPinnedRead(request.Pin);
        try
        {
            await reads.AwaitAppliedAsync(pin.GroupEnd, cancellation).ConfigureAwait(false);
            var options = context.Options;
            var head = new BaseChunk
            {
                Pin = pin.ToMessage(),
                PgVersion = (uint)(pin.Control.Length > 0 ? ControlState.Decode(pin.Control).Version : options.PgVersion),
                Copies = (uint)options.Shape.Copies,
                WriteQuorum = (uint)options.Shape.WriteQuorum,
                ReadQuorum = (uint)options.Shape.ReadQuorum,
                Groups = (uint)options.Shape.Groups,
            };
            var rows = new StoreRows();
            bool isOnlySpace = request.Rows == BaseRows.FreeSpace;
            ulong blocks;
            using (var lease = reads.Acquire(pin.GroupEnd))
            {
                blocks = isOnlySpace ? 0 : PinnedRows.Read(lease.Store, pin, rows.Add);
            }

            head.Pages = blocks / (ulong)options.Shape.Groups;
            var page = new byte[PageRedo.PageSize];
            PageKey? after = null;
            do
            {
                (var keys, after) = isOnlySpace ? ([], null) : NextSlruKeys(pin, after);
                foreach (var key in keys)
                {
                    var found = new byte[1];
                    await reads.ReadPinnedAsync(pin, new[] { key }, page, found, cancellation).ConfigureAwait(false);
                    if (found[0] == 1)
                    {
                        rows.AddImage(key, pin.At, page);
                    }
                }
            }
            while (after is not null);

            // Free space grows with the volume, so only a slice of it is in memory.
            byte[]? from = request.Rows == BaseRows.WithoutFreeSpace ? null : [];
            do
            {
                from = from is null ? null : AddFreeSpace(pin, from, rows);
                ledger.Horizon.RequireHeld(pin);
                foreach (var chunk in rows.Chunks(ChunkBytes, areLast: from is null))
                {
                    chunk.MergeFrom(head);
                    head = new BaseChunk();
                    yield return chunk;
                }

                rows = new StoreRows();
            }
            while (from is not null);
        }
        finally
        {
            ledger.Horizon.EndPinnedRead(pin.At);
        }
    }

    /// <summary>Pages at a snapshot.</summary>
    public async Task<GetPagesReply> PagesAsync(GetPinnedPagesRequest request, CancellationToken cancellation)
    {
        var pin = ledger.Horizon.BeginPinnedRead(request.Pin);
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
            ledger.Horizon.EndPinnedRead(pin.At);
        }
    }

    /// <summary>Advice without versions: wrong where the heap has changed since, and then no worse than nothing.</summary>
    /// <remarks>Heaps that were made after the pin are left out: the new volume gives their numbers to other relations.</remarks>
    /// <returns>Where the next slice begins; null: there is none.</returns>
    private byte[]? AddFreeSpace(SnapshotPin pin, byte[] from, StoreRows rows)
    {
        using var lease = reads.Acquire(pin.GroupEnd);
        var store = lease.Store;
        byte[]? end = store.FreeSpace.SliceEnd(from, StripesPerChunk);
        var key = new byte[StoreKeys.StripeLength];
        (RelFileLocator Rel, uint Blocks) heap = default;
        foreach (var (stripe, space) in store.FreeSpace.Rows(from, end))
        {
            heap = heap.Rel == stripe.Rel ? heap : (stripe.Rel, store.ForkSize(stripe.Rel, (byte)Fork.Main, pin.At) ?? 0);
            if (stripe.First < heap.Blocks)
            {
                StoreKeys.WriteStripe(key, StoreKeys.FreeSpace, stripe);
                rows.Add(key, space.Bytes);
            }
        }

        return end;
    }

    /// <summary>Keys of some SLRU pages that the snapshot may have, from the one after a key on.</summary>
    /// <returns>The keys, and the one behind which to go on; null: there are no more.</returns>
    private (List<PageKey> Keys, PageKey? Next) NextSlruKeys(SnapshotPin pin, PageKey? after)
    {
        using var lease = reads.Acquire(pin.GroupEnd);
        using var view = new PageView(lease.Store, walk: true);
        var keys = new List<PageKey>();
        for (int looked = 0; keys.Count < PagesPerChunk && looked < MostLooked; looked++)
        {
            if (view.FirstPage(KeyRange.Slrus.Past(after), pin.At, out bool isOld) is not { } key)
            {
                return (keys, null);
            }

            after = key;
            if (isOld)
            {
                keys.Add(key);
            }
        }

        return (keys, after);
    }
}
