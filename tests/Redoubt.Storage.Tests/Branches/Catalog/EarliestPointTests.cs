using System.Text.RegularExpressions;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;
using static Redoubt.Storage.Tests.Branches.Catalog.CatalogVolume;

namespace Redoubt.Storage.Tests.Branches.Catalog;

/// <summary>Points whose counters need WAL that is removed (docs/decisions/0153).</summary>
public sealed partial class EarliestPointTests
{
    private static readonly DateTimeOffset Noon = new(2020, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_earliest_point_is_behind_a_batch_whose_beginning_is_removed(int groups)
    {
        await using var cluster = await StartAsync(1, groups, o => o with { LogRetentionBytes = 1 << 18, LogFileBytes = 1 << 18 });
        var segment = cluster.Volume.Server(0).Host.Segments[0];
        cluster.IsSilent = true;
        for (int second = 0; second < 100; second++)
        {
            await cluster.WriteAsync(2);
            await cluster.CommitAsync(Noon.AddSeconds(second));
        }

        cluster.IsSilent = false;
        ulong batchEnd = await cluster.WriteAsync(3);
        await cluster.Volume.UntilAppliedAsync(0, batchEnd, 0);
        await cluster.CommitAsync(Noon.AddHours(1));
        segment.FlushNow();
        segment.Upkeep();
        ulong start = (await cluster.Volume.StateAsync(0)).LogStart;
        Assert.InRange(start, 0x1010000UL, batchEnd - 1);

        // As a point-in-time replica asks, and then its bootstrap.
        var locate = new LocateLsnRequest { Segment = cluster.Volume.Id(), Epoch = 1, Lsn = start, Control = true };
        await RefusedAsync(Refusal.NotApplied, "need log from", async () => await cluster.Volume.Snapshots(0).LocateLsnAsync(locate));
        foreach (ulong at in new[] { start - 8, start })
        {
            using var call = cluster.Volume.Client(0).GetBootstrap(
                new GetBootstrapRequest { Segment = cluster.Volume.Id(), Epoch = 1, ReadPoint = at, CompleteAt = at });
            await RefusedAsync(Refusal.NotApplied, "need log from", () => call.ResponseStream.MoveNext(CancellationToken.None));
        }

        var error = await RefusedAsync(Refusal.Horizon, "the earliest point", () => cluster.CreateAsync("edge", r => r.Lsn = start));
        Assert.Equal(batchEnd, Lsn.Parse(EarliestPoint().Match(error.Status.Detail).Groups[1].Value).Value);
        var (inBatch, behind) = (BranchPointTests.At(Noon.AddSeconds(98)), BranchPointTests.At(Noon.AddMinutes(5)));
        await RefusedAsync(Refusal.Horizon, "the earliest point", () => cluster.CreateAsync("then", inBatch));
        Branch[] made = [await cluster.CreateAsync("lsn", r => r.Lsn = batchEnd), await cluster.CreateAsync("time", behind)];
        foreach (var branch in made)
        {
            var counters = ControlState.Decode(cluster.Branches(0).Catalog.View.PinOf(branch.Volume)!.Control);
            Assert.Equal((batchEnd, batchEnd, (byte)3), (branch.Lsn, counters.Lsn.Value, await cluster.ReadAsync(branch)));
        }
    }

    [Fact]
    public async Task Stale_counters_of_an_older_release_go_into_no_branch()
    {
        await using var cluster = await StartAsync(3);
        var locate = new LocateLsnRequest { Segment = cluster.Volume.Id(), Epoch = 1, Lsn = cluster.End, Control = true };
        await cluster.Volume.UntilAppliedAsync(0, cluster.End, 0);
        var stale = (await cluster.Volume.Snapshots(0).LocateLsnAsync(locate)).Control;
        ulong end = await cluster.CommitAsync(Noon);
        var older = new Tampering(message => (message is LocateLsnReply { Control.IsEmpty: false } reply ? reply : null)?.Control = stale);
        var made = await cluster.Through(0, copy => copy < 2 ? older : null).Maker.CreateAsync(cluster.Request("dev"), default);
        var entry = cluster.Branches(0).Catalog.View.PinOf(made.Volume)!;
        Assert.Equal(end, ControlState.Decode(entry.Control).Lsn.Value);

        // An entry that such a release has stored is no base for a point before the horizon.
        var stored = entry with { Id = Guid.NewGuid().ToString("D"), Name = "branch:old", Control = stale.ToByteArray() };
        foreach (int copy in cluster.Up)
        {
            await cluster.Volume.Snapshots(copy).SyncPinsAsync(new() { Segment = cluster.Volume.Id(), Pins = { stored.ToMessage() } });
        }

        await cluster.DeleteAsync(made.Volume);
        await cluster.UntilGoneAsync(made.Volume);
        ulong above = await cluster.WriteAsync(2);
        await cluster.WriteAsync(3);
        await cluster.MoveHorizonAsync();
        await RefusedAsync(Refusal.Horizon, "no snapshot or branch is that old", () => cluster.CreateAsync("late", r => r.Lsn = above));
    }

    [GeneratedRegex("the earliest point for a branch is ([0-9A-F/]+)")]
    private static partial Regex EarliestPoint();
}
