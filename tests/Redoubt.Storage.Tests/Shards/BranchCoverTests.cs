using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Storage.Tests.Branches;

namespace Redoubt.Storage.Tests.Shards;

/// <summary>A branch reads through to its root, so the root keeps a shard until the shard's holders have the branch.</summary>
public sealed class BranchCoverTests
{
    [Fact]
    public async Task A_root_keeps_a_shard_while_a_holder_is_not_known_to_have_a_branch()
    {
        await using var volume = await TestVolume.StartAsync(6, change: o => o with { GossipEvery = TimeSpan.FromMilliseconds(600) });
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("dev");
        await branch.OpenAsync();
        await branch.WriteAsync(0);
        await volume.ChangeLayoutAsync(PageLayout.TwoShards);

        var ledger = volume.Server(0).Host.Segments[0].Core.Ledger;
        var other = Partitions.All - ledger.Shards.Assigned;
        Assert.Null(await ledger.Shards.AskBranches!(other, TestContext.Current.CancellationToken));
        int holder = Enumerable.Range(0, 6).First(copy => ledger.Members.Configuration.AssignedTo(copy) == other);
        using var open = await volume.Server(holder).Host.UseAsync(branch.Id, Volumes.VolumeUse.Maintenance, CancellationToken.None);
        using var lease = open.Volume.Segments[0].Store.Acquire();

        // The holder must not get the pages back meanwhile.
        await open.Volume.Segments[0].Core.Ledger.Shards.RebuildFolder.WaitAsync(TestContext.Current.CancellationToken);
        lease.Store.Held.Narrow(Partitions.None);
        string? why = await ledger.Shards.AskBranches(other, TestContext.Current.CancellationToken);
        Assert.EndsWith($"storage-{holder} is not known to have all of branch 'dev'", why, StringComparison.Ordinal);
    }
}
