using Google.Protobuf;
using Grpc.Core;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Tests.Branches;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Shards;

/// <summary>Six real storage servers whose layout of pages changes.</summary>
[Full]
public sealed class LayoutTests
{
    private const int Copies = 6, Stripes = 8;

    [Fact]
    public async Task Pages_snapshots_and_branches_stay_right_through_two_shards_and_back()
    {
        await using var volume = await StartAsync();
        await using var root = await RootAsync(volume);
        var (pin, pinned) = (await SnapshotAsync(volume), root.Model());
        await using var branch = await root.BranchAsync("dev");
        await branch.OpenAsync();
        await WriteAsync(branch, every: 2);
        await WriteAsync(root, every: 3);

        await volume.ChangeLayoutAsync(PageLayout.TwoShards);
        await WriteAsync(root, every: 2);
        await WriteAsync(branch, every: 3);
        var states = await Task.WhenAll(Enumerable.Range(0, Copies).Select(copy => volume.StateAsync(copy)));
        Assert.All(Partitions.Shards, shard => Assert.Equal(3, states.Count(s => s.Pages() == shard)));
        Assert.All(Enumerable.Range(0, Copies), copy => Assert.Single(FormatFiles(volume, copy)));
        await AssertAllAsync();

        // It would not wait for the holders.
        await using (var older = new TestWriter(volume, root.Epoch) { IsOlder = true })
        {
            await older.ConnectAsync(0);
            await older.Ended(0);
            Assert.Equal(0UL, older.Acked(0));
        }

        await volume.ChangeLayoutAsync(PageLayout.Full);
        await WriteAsync(root, every: 5);
        await AssertAllAsync();
        Assert.All(Enumerable.Range(0, Copies), copy => Assert.Empty(FormatFiles(volume, copy)));

        async Task AssertAllAsync()
        {
            for (int copy = 0; copy < Copies; copy++)
            {
                await AssertPagesAsync(root, copy);
                await AssertPagesAsync(branch, copy);
                await AssertPinnedAsync(volume, copy, pin, pinned);
            }
        }
    }

    [Fact]
    public async Task A_log_only_copy_frees_its_pages_and_still_gives_a_whole_snapshot()
    {
        await using var volume = await StartAsync();
        await using var root = await RootAsync(volume);
        await root.WriteAsync(0, 1024);
        await Task.WhenAll(Enumerable.Range(0, Copies).Select(copy => volume.UntilAppliedAsync(copy, root.End)));
        string pin = await SnapshotAsync(volume);
        await volume.ChangeLayoutAsync(PageLayout.ThreeCopies);
        var states = await Task.WhenAll(Enumerable.Range(0, Copies).Select(copy => volume.StateAsync(copy)));
        Assert.Equal(3, states.Count(s => s.Pages() == Partitions.All));
        int logOnly = Array.FindIndex(states, s => s.Pages() == Partitions.None);
        Assert.InRange(states[logOnly].PageStoreBytes, 0UL, 1024UL * PageRedo.PageSize / 20);
        await AssertPagesAsync(root, logOnly);
        await AssertPinnedAsync(volume, logOnly, pin, root.Model());
        var listed = await volume.Snapshots(0)
            .ListAsync(new ListSnapshotsRequest { Volume = volume.Root }, cancellationToken: Cancellation);
        Assert.InRange(Assert.Single(listed.Snapshots).Copies, 1U, 3U);

        // A caller that knows no partitions must not take what the copy has for everything.
        var checksums = new ChecksumPagesRequest { Segment = volume.Id(), Epoch = root.Epoch, ReadPoint = root.End, CompleteAt = root.End };
        using var call = volume.Client(logOnly).ChecksumPages(checksums, cancellationToken: Cancellation);
        var refused = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Cancellation));
        Assert.Equal(Refusal.Partition, refused.Refusal());
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private static Task<TestVolume> StartAsync() =>
        TestVolume.StartAsync(Copies, change: options => options with { GossipEvery = TimeSpan.FromMilliseconds(600) });

    private static async Task<TestBranch> RootAsync(TestVolume volume)
    {
        var root = await TestBranch.RootAsync(volume);
        await WriteAsync(root, every: 1);
        Assert.All(Partitions.Shards, shard => Assert.Contains(root.Model().Keys, block => shard.Holds(TestBranch.Key(block))));
        return root;
    }

    private static async Task WriteAsync(TestBranch volume, int every)
    {
        for (uint stripe = 0; stripe < Stripes; stripe += (uint)every)
        {
            await volume.SendAsync(stripe * GroupRouter.StripeBlocks, count: 2);
        }

        await volume.CommitAsync();
    }

    private static async Task<string> SnapshotAsync(TestVolume volume) =>
        (await volume.Snapshots(0).CreateAsync(new CreateSnapshotRequest { Volume = volume.Root, Name = "before" })).Id;

    private static string[] FormatFiles(TestVolume volume, int copy)
    {
        using var lease = volume.Server(copy).Host.Segments[0].Store.Acquire();
        return Directory.GetFiles(lease.Store.Folder, "format-2");
    }

    private static ByteString Encode(IEnumerable<uint> blocks) => ByteString.CopyFrom([.. blocks.SelectMany(block =>
    {
        var bytes = new byte[PageKey.EncodedLength];
        TestBranch.Key(block).Write(bytes);
        return bytes;
    })]);

    private static void AssertSame(Dictionary<uint, byte[]> model, uint[] blocks, byte[] pages)
    {
        Assert.Equal(blocks.Length * PageRedo.PageSize, pages.Length);
        Assert.All(blocks, (block, i) => Assert.True(
            model[block].AsSpan(24).SequenceEqual(pages.AsSpan(i * PageRedo.PageSize, PageRedo.PageSize)[24..]), $"block {block} differs"));
    }

    /// <summary>A copy serves the shards that are assigned to it, and no page of another.</summary>
    private static async Task AssertPagesAsync(TestBranch volume, int copy)
    {
        var model = volume.Model();
        var ledger = volume.Volume.Server(copy).Host.Segments[0].Core.Ledger;
        foreach (var shard in Partitions.Shards)
        {
            uint[] blocks = [.. model.Keys.Where(block => shard.Holds(TestBranch.Key(block)))];
            var request = new GetPagesRequest
            {
                Segment = volume.Volume.Id(),
                Epoch = volume.Epoch,
                ReadPoint = volume.End,
                CompleteAt = volume.End,
                Keys = Encode(blocks),
            };
            var reading = volume.Volume.Client(copy).GetPagesAsync(request).ResponseAsync;
            if (ledger.Shards.Assigned.Covers(shard))
            {
                AssertSame(model, blocks, (await reading).Pages.ToByteArray());
            }
            else
            {
                Assert.Equal(Refusal.Partition, (await Assert.ThrowsAsync<RpcException>(() => reading)).Refusal());
            }
        }
    }

    /// <summary>Every copy gives all pages of a snapshot, listed in key order or asked for.</summary>
    private static async Task AssertPinnedAsync(TestVolume volume, int copy, string pin, Dictionary<uint, byte[]> model)
    {
        uint[] blocks = [.. model.Keys.Order()];
        using var call = volume.Snapshots(copy).FetchPinnedPages(new FetchPinnedPagesRequest { Segment = volume.Id(), Pin = pin });
        var chunks = await call.ResponseStream.ReadAllAsync().ToListAsync();
        Assert.True(chunks[^1].Last);
        Assert.Equal(Encode(blocks), ByteString.CopyFrom([.. chunks.SelectMany(c => c.Keys)]));
        AssertSame(model, blocks, [.. chunks.SelectMany(c => c.Pages.ToByteArray())]);

        uint[] some = [.. blocks.Reverse().Where((_, i) => blocks.Length < 64 || i % 64 == 0)];
        var request = new GetPinnedPagesRequest { Segment = volume.Id(), Pin = pin, Keys = Encode(some) };
        AssertSame(model, some, (await volume.Snapshots(copy).GetPinnedPagesAsync(request)).Pages.ToByteArray());
    }
}
