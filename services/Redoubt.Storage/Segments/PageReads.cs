using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments.Ledger;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Pages at an LSN.</summary>
internal sealed class PageReads(SegmentContext context, SegmentLedger ledger, StoreSlot slot, Applier applier, PageRepair repair)
{
    /// <summary>Most pages in one request.</summary>
    public const int MaxPages = 4096;

    private readonly ConcurrentBag<PageReader> _readers = [];

    /// <summary>Serves pages, all at one read point.</summary>
    /// <exception cref="EpochRefusedException">The compute is fenced.</exception>
    /// <exception cref="SegmentNotReadyException">The segment is not complete or not applied far enough.</exception>
    /// <exception cref="HorizonException">Versions that old may be gone.</exception>
    /// <exception cref="StoreCorruptException">A stored version is damaged and no peer could help.</exception>
    public async Task<GetPagesReply> GetPagesAsync(GetPagesRequest request, CancellationToken cancellation)
    {
        var keys = ParseKeys(request.Keys.Span);
        var pages = GC.AllocateUninitializedArray<byte>(keys.Length * PageRedo.PageSize);
        var found = new byte[keys.Length];
        await ReadPagesAsync(new ReadAt(request.Epoch, request.ReadPoint, request.CompleteAt), keys, pages, found, cancellation).ConfigureAwait(false);
        return new GetPagesReply { Pages = UnsafeByteOperations.UnsafeWrap(pages), Found = UnsafeByteOperations.UnsafeWrap(found) };
    }

    /// <summary>Reads pages, all at one read point. Throws as <see cref="GetPagesAsync"/>.</summary>
    /// <param name="at">Who reads, and where.</param>
    /// <param name="keys">Of the pages.</param>
    /// <param name="pages">Gets them, 8192 bytes each; zeros for a page without a version.</param>
    /// <param name="found">Gets 1 for each page that has a version, else 0.</param>
    /// <param name="cancellation">Ends it.</param>
    public async ValueTask ReadPagesAsync(ReadAt at, ReadOnlyMemory<PageKey> keys, Memory<byte> pages, Memory<byte> found, CancellationToken cancellation)
    {
        long began = Stopwatch.GetTimestamp();
        using var activity = StorageTracing.Source.StartActivity("storage.get_pages", ActivityKind.Server, at.Trace);
        activity?.SetTag("pages", keys.Length);
        await BeginAsync(at.Epoch, at.ReadPoint, at.CompleteAt, cancellation).ConfigureAwait(false);
        try
        {
            if (context.Drills.DelayMs is > 0 and int delay)
            {
                await Task.Delay(delay, cancellation).ConfigureAwait(false);
            }

            await ReadBegunAsync(at, keys, pages, found, cancellation).ConfigureAwait(false);
            context.Metrics.Read(Stopwatch.GetElapsedTime(began), keys.Length);
        }
        finally
        {
            ledger.Horizon.EndRead(at.ReadPoint);
        }
    }

    /// <summary>Waits until the log is applied up to a position, and a branch's ancestors' up to their pins.</summary>
    /// <exception cref="SegmentNotReadyException">Not within the time that a read may wait.</exception>
    public async Task AwaitAppliedAsync(ulong at, CancellationToken cancellation)
    {
        await applier.WaitAsync(at, cancellation).ConfigureAwait(false);
        if (context.Parent is { } parent)
        {
            await parent.AwaitReadableAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Reads pages at a snapshot whose read has begun (<see cref="LedgerHorizon.BeginPinnedRead"/>).</summary>
    /// <exception cref="SegmentNotReadyException">The segment is not applied far enough.</exception>
    /// <exception cref="HorizonException">Its versions are not here any more.</exception>
    /// <exception cref="StoreCorruptException">A stored version is damaged and no peer could help.</exception>
    public async ValueTask ReadPinnedAsync(SnapshotPin pin, ReadOnlyMemory<PageKey> keys, Memory<byte> pages, Memory<byte> found, CancellationToken cancellation)
    {
        await AwaitAppliedAsync(pin.GroupEnd, cancellation).ConfigureAwait(false);
        await ReadBegunAsync(new ReadAt(ledger.Epoch, pin.At, pin.GroupEnd), keys, pages, found, cancellation).ConfigureAwait(false);
        ledger.Horizon.RequireHeld(pin);
    }

    /// <summary>Reads pages after <see cref="BeginAsync"/>, and repairs those that are damaged.</summary>
    public async ValueTask ReadBegunAsync(ReadAt at, ReadOnlyMemory<PageKey> keys, Memory<byte> pages, Memory<byte> found, CancellationToken cancellation)
    {
        BaseMisses misses = default;
        var damaged = ReadPages(keys.Span, at, pages.Span, found.Span, ref misses);
        while (misses.Any)
        {
            await misses.FetchAsync(slot.Base, cancellation).ConfigureAwait(false);
            damaged = ReadPages(keys.Span, at, pages.Span, found.Span, ref misses);
        }

        if (damaged is not null)
        {
            foreach (var (index, badRow, error) in damaged)
            {
                var page = pages.Slice(index * PageRedo.PageSize, PageRedo.PageSize);
                bool exists = await repair.RepairAsync(keys.Span[index], at, badRow, error, page, cancellation).ConfigureAwait(false);
                found.Span[index] = exists ? (byte)1 : (byte)0;
            }
        }
    }

    /// <summary>CRC-32C of every page at a read point, in key order.</summary>
    public async IAsyncEnumerable<PageChecksums> ChecksumPagesAsync(
        ChecksumPagesRequest request, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        await BeginAsync(request.Epoch, request.ReadPoint, request.CompleteAt, cancellation).ConfigureAwait(false);
        try
        {
            var wanted = Partitions.AllBut(request.SkippedPartitions);
            await foreach (var (range, fetched) in slot.Base.ScanAsync(wanted, cancellation).ConfigureAwait(false))
            {
                for (var rest = range; ChecksumSome(ref rest, fetched, request.ReadPoint, request.CompleteAt, wanted) is { } chunk;)
                {
                    cancellation.ThrowIfCancellationRequested();
                    yield return chunk;
                }
            }
        }
        finally
        {
            ledger.Horizon.EndRead(request.ReadPoint);
        }
    }

    /// <summary>Everything a read must pass: epoch, completeness, horizon, applied. Afterwards the read point is pinned: <see cref="LedgerHorizon.EndRead"/>.</summary>
    public async Task BeginAsync(ulong epoch, ulong readPoint, ulong completeAt, CancellationToken cancellation)
    {
        ledger.Horizon.BeginRead(epoch, readPoint, completeAt);
        try
        {
            await AwaitAppliedAsync(completeAt, cancellation).ConfigureAwait(false);
        }
        catch
        {
            ledger.Horizon.EndRead(readPoint);
            throw;
        }
    }

    /// <summary>The page store for a read that has begun.</summary>
    /// <exception cref="SegmentNotReadyException">Another one has come in between, in which so much log is not applied yet.</exception>
    public StoreLease Acquire(ulong completeAt)
    {
        var lease = slot.Acquire();
        try
        {
            ledger.Store.Unpark(lease.Store);
            ulong applied = ledger.Store.Applied;
            return applied >= completeAt ? lease : throw new SegmentNotReadyException(NotReadyReason.NotApplied,
                $"{context.Name} has opened another page store, applied to {new Lsn(applied)}; the read needs {new Lsn(completeAt)}");
        }
        catch
        {
            lease.Dispose();
            throw;
        }
    }

    /// <summary>Reads pages whose rows are known to be bad the usual way, which reports them, and repairs them from a peer, also at pins.</summary>
    public void Repair(IEnumerable<PageKey> damaged)
    {
        foreach (var key in damaged)
        {
            _ = RepairByReadingAsync(key);
        }
    }

    /// <summary>Keys of a request.</summary>
    /// <exception cref="ArgumentException">They are malformed, or of another group.</exception>
    public PageKey[] ParseKeys(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length % PageKey.EncodedLength != 0 || bytes.Length / PageKey.EncodedLength > MaxPages)
        {
            throw new ArgumentException($"{bytes.Length} bytes are not at most {MaxPages} page keys of {PageKey.EncodedLength} bytes");
        }

        var keys = new PageKey[bytes.Length / PageKey.EncodedLength];
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i] = PageKey.Read(bytes[(i * PageKey.EncodedLength)..]);
            if (context.Router.GroupOf(keys[i]) is int group && group != context.Group)
            {
                throw new ArgumentException($"{keys[i]} lives in group {group}, not in {context.Group}");
            }
        }

        return keys;
    }

    private async Task RepairByReadingAsync(PageKey key)
    {
        try
        {
            await repair.Pins.RepairAtPinsAsync(key).ConfigureAwait(false);
            var (epoch, _, applied, _, _) = ledger.Positions();
            var (readPoint, completeAt) = ledger.Chain.ReadPoint(applied);
            var at = new ReadAt(epoch, readPoint, completeAt);
            await ReadPagesAsync(at, new[] { key }, new byte[PageRedo.PageSize], new byte[1], CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (e is StoreCorruptException or SegmentNotReadyException or EpochRefusedException or HorizonException or ObjectDisposedException)
        {
            context.BackgroundFailed(e.Message);
        }
    }

    private List<(int Index, bool BadRow, StoreCorruptException Error)>? ReadPages(
        ReadOnlySpan<PageKey> keys, in ReadAt at, Span<byte> pages, Span<byte> found, ref BaseMisses misses)
    {
        List<(int, bool, StoreCorruptException)>? damaged = null;
        using var lease = Acquire(at.CompleteAt);
        var reader = _readers.TryTake(out var pooled) ? pooled : new PageReader(context.Options.PgVersion);
        try
        {
            using var view = new PageView(lease.Store, fetched: misses.Fetched);
            for (int i = 0; i < keys.Length; i++)
            {
                try
                {
                    var answer = reader.Find(view, keys[i], at.ReadPoint, pages.Slice(i * PageRedo.PageSize, PageRedo.PageSize));
                    found[i] = misses.Note(keys[i], answer) ? (byte)1 : (byte)0;
                    if (reader.ChainLength > context.Options.Node.CoalesceAfter)
                    {
                        context.Heat.Mark(keys[i]);
                    }
                }
                catch (StoreCorruptException e)
                {
                    (damaged ??= []).Add((i, reader.HasRows, e));
                }
            }
        }
        finally
        {
            _readers.Add(reader);
        }

        return damaged;
    }

    private PageChecksums? ChecksumSome(ref KeyRange rest, FetchedPages? fetched, ulong readPoint, ulong completeAt, Partitions wanted)
    {
        const int PagesPerChunk = 1024;
        using var lease = Acquire(completeAt);
        using var view = new PageView(lease.Store, scan: true, fetched: fetched);
        view.Require(wanted);
        var keys = new byte[PagesPerChunk * PageKey.EncodedLength];
        var crcs = new byte[PagesPerChunk * 4];
        int looked = 0, count = 0;
        var reader = new PageReader(context.Options.PgVersion);
        var page = new byte[PageRedo.PageSize];
        for (; looked < PagesPerChunk && view.FirstPage(rest, readPoint, out _) is { } key; looked++)
        {
            rest = rest.Past(key);
            if (wanted.Holds(key) && reader.Read(view, key, readPoint, page))
            {
                key.Write(keys.AsSpan(count * PageKey.EncodedLength));
                BinaryPrimitives.WriteUInt32LittleEndian(crcs.AsSpan(count * 4), Crc32C.Compute(page));
                count++;
            }
        }

        return looked == 0
            ? null
            : new PageChecksums
            {
                Keys = UnsafeByteOperations.UnsafeWrap(keys.AsMemory(0, count * PageKey.EncodedLength)),
                Crcs = UnsafeByteOperations.UnsafeWrap(crcs.AsMemory(0, count * 4)),
            };
    }
}
