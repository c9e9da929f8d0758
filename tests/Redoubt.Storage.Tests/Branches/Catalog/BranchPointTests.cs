using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;
using static Redoubt.Storage.Tests.Branches.Catalog.CatalogVolume;

namespace Redoubt.Storage.Tests.Branches.Catalog;

public sealed class BranchPointTests
{
    private static readonly DateTimeOffset Noon = new(2020, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task An_lsn_is_rounded_down_to_the_end_of_a_record(int groups)
    {
        await using var cluster = await StartAsync(3, groups);
        int last = groups - 1;
        ulong two = await cluster.WriteAsync(2, last), three = await cluster.WriteAsync(3), four = await cluster.WriteAsync(4, last);
        (ulong, ulong, int)[] cases = [(two, two, 2), (three - 1, two, 2), (four - 8, three, groups == 1 ? 3 : 2), (four, four, 4)];
        foreach (var (lsn, at, fill) in cases)
        {
            var made = await cluster.CreateAsync($"at{lsn}", r => r.Lsn = lsn);
            Assert.Equal((at, (byte)fill), (made.Lsn, await cluster.ReadAsync(made.Volume, last)));
        }
    }

    [Fact]
    public async Task An_lsn_between_the_parts_of_a_long_record_leaves_all_of_it_out()
    {
        await using var cluster = await StartAsync(1);
        ulong before = cluster.End;
        await cluster.AppendLongAsync(TestRecords.LogicalMessage(40_000), partLength: 8192);
        foreach (ulong lsn in new[] { before + 8192, before + 20_000, cluster.End - 1 })
        {
            Assert.Equal(before, (await cluster.CreateAsync($"at{lsn}", r => r.Lsn = lsn)).Lsn);
        }
    }

    [Fact]
    public async Task A_time_is_behind_the_last_transaction_that_had_ended()
    {
        await using var cluster = await StartAsync(3);
        ulong first = await cluster.CommitAsync(Noon);
        await cluster.WriteAsync(2);
        ulong second = await cluster.CommitAsync(Noon.AddSeconds(10));
        await cluster.WriteAsync(3);
        await cluster.Volume.StopAsync(0);
        foreach (var (seconds, at) in new[] { (0, first), (9, first), (10, second), (3600, second) })
        {
            Assert.Equal(at, (await cluster.CreateAsync($"at{seconds}", At(Noon.AddSeconds(seconds)), copy: 1)).Lsn);
        }

        string earliest = $"the earliest point for a branch is {new Lsn(first)}";
        await RefusedAsync(Refusal.Horizon, earliest, () => cluster.CreateAsync("early", At(Noon.AddSeconds(-1)), copy: 1));
    }

    [Fact]
    public async Task Behind_the_horizon_a_snapshot_serves_by_its_name_and_its_lsn_and_outlives_its_deletion()
    {
        await using var cluster = await StartAsync(3, groups: 2);
        ulong unpinned = cluster.End;
        await cluster.WriteAsync(2, group: 1);
        var snapshot = await cluster.SnapshotAsync("s");
        await cluster.CommitAsync(Noon);
        await cluster.WriteAsync(3, group: 1);
        await cluster.MoveHorizonAsync();

        Branch[] made = [await cluster.CreateAsync("a", r => r.Snapshot = "s"), await cluster.CreateAsync("b", r => r.Lsn = snapshot.Lsn)];
        await cluster.Volume.Snapshots(0).DeleteAsync(new() { Volume = cluster.Root, Name = "s" });
        foreach (var branch in made)
        {
            Assert.Equal((snapshot.Lsn, (byte)2), (branch.Lsn, await cluster.ReadAsync(branch.Volume, group: 1)));
        }

        // No transaction has ended since, so the oldest versions are still those of that time.
        Assert.Equal(cluster.End, (await cluster.CreateAsync("quiet", At(Noon.AddSeconds(1)))).Lsn);
        var error = await RefusedAsync(Refusal.Horizon, "`restore`", () => cluster.CreateAsync("c", r => r.Lsn = unpinned));
        Assert.Contains($"the earliest point for a branch is {new Lsn(cluster.End)}", error.Status.Detail, StringComparison.Ordinal);
    }

    internal static Action<CreateBranchRequest> At(DateTimeOffset time) => request => request.UnixUs = time.ToUnixTimeMilliseconds() * 1000;
}
