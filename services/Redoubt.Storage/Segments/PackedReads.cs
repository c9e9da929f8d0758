using System.Collections.Concurrent;
using System.Diagnostics;
using Redoubt.Protocol;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Reads pages at an LSN, and compresses them for a compute's page stream.</summary>
internal sealed class PackedReads(SegmentContext context, SegmentLedger ledger, StoreSlot slot, PageReads reads)
{
    private readonly ConcurrentBag<PackedReader> _readers = [];

    public double DiskWaitMs => context.DiskWaits.MeanMs;

    /// <summary>Reads pages, all at one read point. Throws as <see cref="PageReads.GetPagesAsync"/>.</summary>
    /// <param name="reply">Gets them: <see cref="PageStream.MostPackedBytes"/> for each.</param>
    public async ValueTask<int> ReadAsync(ReadAt at, ReadOnlyMemory<PageKey> keys, Memory<byte> reply)
    {
        long began = Stopwatch.GetTimestamp();
        using var activity = StorageTracing.Source.StartActivity("storage.get_pages", ActivityKind.Server, at.Trace);
        activity?.SetTag("pages", keys.Length);
        await reads.BeginAsync(at.Epoch, at.ReadPoint, at.CompleteAt, CancellationToken.None).ConfigureAwait(false);
        try
        {
            if (context.Drills.DelayMs is > 0 and int delay)
            {
                await Task.Delay(delay).ConfigureAwait(false);
            }

            BaseMisses misses = default;
            int? read;
            while ((read = TryRead(at, keys.Span, reply.Span, ref misses)) is not null && misses.Any)
            {
                await misses.FetchAsync(slot.Base, CancellationToken.None).ConfigureAwait(false);
            }

            int length = read ?? await RepairAsync(at, keys, reply).ConfigureAwait(false);
            context.Budget.NoteRead(DiskWaitMs);
            context.Metrics.Read(Stopwatch.GetElapsedTime(began), keys.Length);
            return length;
        }
        finally
        {
            ledger.Horizon.EndRead(at.ReadPoint);
        }
    }

    /// <summary>Reads the pages into the reply, and returns its length, or null if a page is damaged.</summary>
    private int? TryRead(in ReadAt at, ReadOnlySpan<PageKey> keys, Span<byte> reply, ref BaseMisses misses)
    {
        using var lease = reads.Acquire(at.CompleteAt);
        using var measured = context.DiskWaits.Measure();
        var reader = _readers.TryTake(out var pooled)
            ? pooled
            : new PackedReader(context.Options.PgVersion, context.Heat, context.Options.Node.CoalesceAfter);
        try
        {
            var view = new HotPages.View(lease.Store, at.ReadPoint, applied: at.CompleteAt);
            int length = reader.Read(view, context.Hot, keys, reply, ref misses);
            context.Metrics.ReadHot(misses.Any ? 0 : reader.Hits);
            return length;
        }
        catch (StoreCorruptException)
        {
            return null;
        }
        finally
        {
            _readers.Add(reader);
        }
    }

    private async Task<int> RepairAsync(ReadAt at, ReadOnlyMemory<PageKey> keys, Memory<byte> reply)
    {
        byte[] pages = new byte[keys.Length * PageRedo.PageSize];
        await reads.ReadBegunAsync(at, keys, pages, new byte[keys.Length], CancellationToken.None).ConfigureAwait(false);
        int length = 0;
        for (int offset = 0; offset < pages.Length; offset += PageRedo.PageSize)
        {
            var rest = reply.Span[length..];
            int size = PackedPage.Pack(pages.AsSpan(offset, PageRedo.PageSize), rest[PageStream.PackedPrefixLength..]);
            length += PageStream.WritePackedPrefix(rest, size);
        }

        return length;
    }
}
