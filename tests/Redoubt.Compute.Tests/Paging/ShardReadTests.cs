using Prometheus;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Shipping;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Paging;

/// <summary>A compute on a volume with three copies of each page.</summary>
public sealed class ShardReadTests
{
    private const ulong MiB = 1 << 20;
    private static readonly PageKey[] Keys =
    [
        .. Enumerable.Range(0, 12).Select(i => new PageKey(new RelFileLocator(1663, 5, 16384), Fork.Main, (uint)i * 128)),
        PageKey.Slru(Fork.SlruXact, 99 * 128),
    ];

    [Fact]
    public void A_request_is_split_between_the_holders_and_its_pages_keep_their_order()
    {
        using FakeSegment logOnly = Holder(Partitions.None), even = Holder(Partitions.Shards[0]), odd = Holder(Partitions.Shards[1]);
        byte[] pages = Read(
            logOnly.Target with { Holds = Partitions.None },
            odd.Target with { Holds = Partitions.Shards[1] },
            even.Target with { Holds = Partitions.Shards[0] });
        Assert.Equal(Keys.Select(FillOf), pages.Chunk(PageRedo.PageSize).Select(page => page[^1]));
    }

    [Fact]
    public void Pages_of_a_shard_without_a_holder_are_an_error()
    {
        using var even = Holder(Partitions.Shards[0]);
        var error = Assert.Throws<PageUnavailableException>(() => Read(even.Target with { Holds = Partitions.Shards[0] }));
        Assert.Contains("no copy that holds them", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_writer_waits_for_a_holder_that_advances_and_falls_behind_but_not_for_one_that_stands_still()
    {
        var pace = new HolderPace();
        Assert.False(pace.HoldsBack(vdl: 100 * MiB, applied: 99 * MiB, nowMs: 0));
        Assert.False(pace.HoldsBack(132 * MiB, 100 * MiB, 100));
        Assert.True(pace.HoldsBack(140 * MiB, 104 * MiB, 200));
        Assert.False(pace.HoldsBack(140 * MiB, 108 * MiB, 300));
        Assert.True(pace.HoldsBack(150 * MiB, 108 * MiB, 400));
        Assert.False(pace.HoldsBack(150 * MiB, 108 * MiB, 301 + HolderPace.StalledAfterMs));
    }

    [Fact]
    public void A_holder_that_comes_back_far_behind_only_must_not_lose_ground()
    {
        var pace = new HolderPace();
        Assert.False(pace.HoldsBack(5000 * MiB, applied: null, 0));
        Assert.False(pace.HoldsBack(5000 * MiB, 1000 * MiB, 100));
        Assert.False(pace.HoldsBack(5100 * MiB, 1200 * MiB, 200));
        Assert.True(pace.HoldsBack(5200 * MiB, 1210 * MiB, 300));
    }

    private static byte FillOf(PageKey key) => (byte)(1 + (key.Block / 128));

    /// <summary>It answers with zeros for pages that it does not hold, which no real copy does.</summary>
    private static FakeSegment Holder(Partitions held) => new(isWell: true)
    {
        Answer = keys => (PageStream.Pages,
            [.. keys.SelectMany(key => Enumerable.Repeat(held.Holds(key) ? FillOf(key) : default, PageRedo.PageSize))]),
    };

    private static byte[] Read(params ReadTarget[] targets)
    {
        var metrics = new PageMetrics(Metrics.WithCustomRegistry(Metrics.NewCustomRegistry()));
        using var source = new PageSource(new FixedTargets(targets), timeoutMs: 1, metrics);
        byte[] keys = new byte[Keys.Length * PageKey.EncodedLength], pages = new byte[Keys.Length * PageRedo.PageSize];
        foreach (var (i, key) in Keys.Index())
        {
            key.Write(keys.AsSpan(i * PageKey.EncodedLength));
        }

        source.Get(0, keys, pages);
        return pages;
    }
}
