using System.Buffers;
using System.Numerics;
using Redoubt.Compute.Pages;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>Gets pages, on the calling thread: from what a crash has left, the rest from storage with one request a group.</summary>
/// <param name="source">Storage.</param>
/// <param name="freeSpace">Makes free-space maps; null on a standby: see <see cref="Standby"/>.</param>
/// <param name="router">Knows their groups.</param>
/// <param name="metrics">Counts them.</param>
public sealed class PageFetcher(PageSource source, FreeSpaceSource? freeSpace, GroupRouter router, PageMetrics metrics)
{
    private int _waiting;

    /// <summary>Pages of earlier lives, once it is known what has become of them.</summary>
    internal LeftPages? Left { get; set; }

    /// <summary>Free-space maps of a standby.</summary>
    public StandbyFreeSpace Standby { get; } = new();

    /// <summary>Reads that wait for storage now, without prefetches.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    public GroupRouter Router => router;

    /// <inheritdoc cref="PageSource.IsStorageBusy"/>
    internal bool IsStorageBusy => source.IsStorageBusy;

    /// <summary>Pages with the same route can share a request.</summary>
    internal (int Group, int Holder) RouteOf(in PageKey key) => (router.GroupOf(key), source.HolderOf(router.GroupOf(key), key));

    /// <summary>Gets consecutive pages.</summary>
    /// <param name="first">The first.</param>
    /// <param name="count">How many, at most <see cref="PageStream.MaxPages"/>.</param>
    /// <param name="destination">Gets them, 8192 bytes each.</param>
    /// <param name="atLeast">They are read at this LSN or later.</param>
    /// <returns>A bit for each page that was taken from what a crash has left, and is no longer there.</returns>
    /// <exception cref="PageUnavailableException">Storage did not answer in time.</exception>
    public ulong Get(PageKey first, int count, Memory<byte> destination, ulong atLeast = 0)
    {
        if (freeSpace is null && first.Fork == Fork.FreeSpaceMap)
        {
            Standby.Serve(first, destination.Span);
            return 0;
        }

        Span<PageKey> keys = stackalloc PageKey[count];
        Span<ulong> lsns = stackalloc ulong[count];
        lsns.Fill(atLeast);
        for (int i = 0; i < count; i++)
        {
            keys[i] = first with { Block = first.Block + (uint)i };
        }

        ulong left = Get(keys, destination.Span, waits: true, lsns);
        for (int i = 0; i < count && first.Fork == Fork.FreeSpaceMap; i++)
        {
            freeSpace!.CompleteAsync(keys[i], destination.Slice(i * PageRedo.PageSize, PageRedo.PageSize), CancellationToken.None).GetAwaiter().GetResult();
        }

        return left;
    }

    /// <summary>Gets pages of any files except free-space maps, at most <see cref="PageStream.MaxPages"/>.</summary>
    /// <param name="keys">Which.</param>
    /// <param name="pages">Gets them, 8192 bytes each.</param>
    /// <param name="waits">False: each segment is asked once.</param>
    /// <param name="atLeast">For each page, the LSN from which on storage has it; empty: any read point will do.</param>
    /// <returns>A bit for each page that was taken from what a crash has left, and is no longer there.</returns>
    /// <exception cref="PageUnavailableException">Storage did not serve them.</exception>
    public ulong Get(ReadOnlySpan<PageKey> keys, Span<byte> pages, bool waits, ReadOnlySpan<ulong> atLeast = default)
    {
        Interlocked.Add(ref _waiting, keys.Length);
        try
        {
            return Fetch(keys, atLeast, pages, waits);
        }
        finally
        {
            Interlocked.Add(ref _waiting, -keys.Length);
        }
    }

    /// <summary>Gets pages that nobody has asked for yet.</summary>
    /// <exception cref="PageUnavailableException">No segment served them when each was asked once.</exception>
    public void Prefetch(ReadOnlySpan<PageKey> keys, Span<byte> pages, ReadOnlySpan<ulong> atLeast) =>
        metrics.Prefetched.Inc(keys.Length - BitOperations.PopCount(Fetch(keys, atLeast, pages, waits: false)));

    private static Span<byte> PageOf(Span<byte> pages, int i) => pages.Slice(i * PageRedo.PageSize, PageRedo.PageSize);

    /// <returns>A bit for each page that did not come from storage.</returns>
    private ulong Fetch(ReadOnlySpan<PageKey> keys, ReadOnlySpan<ulong> atLeast, Span<byte> pages, bool waits)
    {
        ulong missing = 0, left = 0;
        for (int i = 0; i < keys.Length; i++)
        {
            if (Left?.TryTake(keys[i], PageOf(pages, i)) == true)
            {
                metrics.Left.Inc();
                left |= 1UL << i;
            }
            else
            {
                missing |= 1UL << i;
            }
        }

        while (missing != 0)
        {
            var (group, mine) = TakeGroup(keys, ref missing);
            int begin = BitOperations.TrailingZeroCount(mine), length = BitOperations.PopCount(mine);
            if (mine >> begin == ulong.MaxValue >> (64 - length))
            {
                Fetch(keys, atLeast, mine, group, pages.Slice(begin * PageRedo.PageSize, length * PageRedo.PageSize), waits);
                continue;
            }

            byte[] scattered = ArrayPool<byte>.Shared.Rent(length * PageRedo.PageSize);
            Fetch(keys, atLeast, mine, group, scattered.AsSpan(0, length * PageRedo.PageSize), waits);
            for (int n = 0; mine != 0; mine &= mine - 1, n++)
            {
                PageOf(scattered, n).CopyTo(PageOf(pages, BitOperations.TrailingZeroCount(mine)));
            }

            ArrayPool<byte>.Shared.Return(scattered);
        }

        return left;
    }

    /// <summary>Takes those out of <paramref name="wanted"/> that the first of them shares its group with.</summary>
    private (int Group, ulong Mine) TakeGroup(ReadOnlySpan<PageKey> keys, ref ulong wanted)
    {
        int group = router.GroupOf(keys[BitOperations.TrailingZeroCount(wanted)]);
        ulong mine = 0;
        for (ulong rest = wanted; rest != 0; rest &= rest - 1)
        {
            int i = BitOperations.TrailingZeroCount(rest);
            mine |= router.GroupOf(keys[i]) == group ? 1UL << i : 0;
        }

        wanted &= ~mine;
        return (group, mine);
    }

    private void Fetch(ReadOnlySpan<PageKey> keys, ReadOnlySpan<ulong> atLeast, ulong wanted, int group, Span<byte> pages, bool waits)
    {
        Span<byte> encoded = stackalloc byte[BitOperations.PopCount(wanted) * PageKey.EncodedLength];
        ulong highest = 0;
        for (int at = 0; wanted != 0; wanted &= wanted - 1, at += PageKey.EncodedLength)
        {
            int i = BitOperations.TrailingZeroCount(wanted);
            keys[i].Write(encoded[at..]);
            highest = Math.Max(highest, atLeast.IsEmpty ? 0 : atLeast[i]);
        }

        source.Get(group, encoded, pages, waits, highest);
        metrics.Bytes.Inc(pages.Length);
    }
}
