using Redoubt.Protocol;

namespace Redoubt.Compute.Shipping;

/// <summary>The writer's view of each shard's connected holders, in a volume with three copies of each page.</summary>
/// <param name="streams">The streams to all copies of the volume's only group.</param>
internal sealed class ShardHolders(IReadOnlyList<SegmentStream> streams)
{
    /// <summary>The writer looks at the holders after so much WAL (bytes), and waits no longer than this: 5 MiB/s always pass.</summary>
    private const int StepBytes = 256 << 10, LongestWaitMs = 50;

    /// <summary>A holder that is further behind the first is catching up, and does not hold the read point back.</summary>
    private const ulong FarBehind = 256 << 20;
    private readonly HolderPace[] _paces = [.. streams.Select(_ => new HolderPace())];
    private ulong _pacedAt;

    /// <summary>Whether the pages are divided into shards. False while every copy should hold all pages.</summary>
    public bool IsDivided { get; set; }

    /// <summary>False if a shard has a holder that is critically low on space, and fewer than two that are not.</summary>
    public bool HaveRoom => !IsDivided
        || Partitions.Shards.All(shard => !Of(shard).Any(s => s.IsTight) || Of(shard).Count(s => !s.IsTight) >= 2);

    /// <summary>What two holders of every shard have applied, or the only one; null: no holder is connected.</summary>
    public ulong? Applied()
    {
        ulong? lowest = null;
        for (int shard = 0; shard < Partitions.Shards.Count; shard++)
        {
            ulong first = 0, second = 0;
            for (int copy = 0; copy < streams.Count; copy++)
            {
                ulong applied = Holds(streams[copy], Partitions.Shards[shard]) ? streams[copy].Applied : 0;
                second = Math.Max(second, Math.Min(first, applied));
                first = Math.Max(first, applied);
            }

            if (first != 0)
            {
                lowest = Math.Min(lowest ?? ulong.MaxValue, second > 0 && first - second < FarBehind ? second : first);
            }
        }

        return lowest;
    }

    /// <summary>Blocks the thread that adds WAL briefly while a holder falls behind.</summary>
    public void Await(ulong added, Func<ulong> vdl, CancellationToken cancellationToken)
    {
        if (!IsDivided || added < _pacedAt + StepBytes)
        {
            return;
        }

        long until = Environment.TickCount64 + (LongestWaitMs * (long)Math.Min((added - _pacedAt) / StepBytes, 8));
        _pacedAt = added;
        while (IsHeldBack(vdl()) && Environment.TickCount64 < until && !cancellationToken.IsCancellationRequested)
        {
            Thread.Sleep(2);
        }
    }

    private static bool Holds(SegmentStream stream, Partitions shard) =>
        stream is { IsConnected: true, LacksPages: false } && stream.Assigned.Overlaps(shard);

    private IEnumerable<SegmentStream> Of(Partitions shard) => streams.Where(s => Holds(s, shard));

    /// <remarks>The loop does not stop at the first holder that lags, because <c>HoldsBack</c> also updates each pace.</remarks>
    private bool IsHeldBack(ulong vdl) => streams.Zip(_paces).Aggregate(false, (isHeld, s) =>
        s.Second.HoldsBack(vdl, Holds(s.First, Partitions.All) ? s.First.Applied : null, Environment.TickCount64) || isHeld);
}
