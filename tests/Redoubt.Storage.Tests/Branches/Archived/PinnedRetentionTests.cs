using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Tests.Branches.Catalog;

namespace Redoubt.Storage.Tests.Branches.Archived;

/// <summary>Snapshots and branches hold the archive's retention by their records.</summary>
public sealed class PinnedRetentionTests
{
    private const int Groups = 2;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("snapshot")]
    [InlineData("branch")]
    [InlineData("branch from the archive")]
    [InlineData("child of a deleted branch from the archive")]
    public async Task Retention_stops_at_the_base_backup_of_a_pin_and_goes_on_when_that_is_deleted(string holder)
    {
        // No page is copied at this rate.
        await using var volume = await ArchivedVolume.StartAsync(1, Groups, bytesPerSecond: 1);
        var cluster = volume.Cluster;
        await cluster.WriteAsync(2);
        await cluster.WriteAsync(2, group: 1);
        ulong needed = await volume.BaseAsync();
        var release = await HoldAsync(volume, holder, needed);
        await cluster.WriteAsync(3);
        await cluster.WriteAsync(3, group: 1);
        await volume.BaseAsync();

        // Time passes by the date of each group's newest WAL.
        await cluster.WriteAsync(4, group: 1);
        await cluster.WriteAsync(4);
        await volume.UntilArchivedAsync();

        await cluster.ReopenAsync(() => volume.Retention = TimeSpan.FromMilliseconds(1));

        await UntilDeletedBelowAsync(volume, needed);
        Assert.Equal(needed, await volume.Archive.RetiredBelowAsync(Token));
        Assert.True(await new ArchiveAudit(volume.Archive).IsWholeAsync(needed, Groups, Token));
        Assert.Empty(volume.Files("lease"));

        await release();
        await UntilDeletedBelowAsync(volume, needed + 1);
    }

    [Fact]
    public async Task A_branch_is_refused_when_its_base_backup_is_retired_before_it_is_recorded()
    {
        await using var volume = await ArchivedVolume.StartAsync(1);
        var cluster = volume.Cluster;
        var request = cluster.Request("dev");
        await cluster.WriteAsync(2);
        request.Lsn = await volume.BaseAsync();
        await cluster.WriteAsync(3);
        var retirement = new Retirement(await volume.BaseAsync(), DateTimeOffset.UtcNow);
        await volume.ForgetAsync();
        var atProposal = new Tampering(message =>
        {
            if (message is Pin { ArchivedBranch: not null })
            {
                volume.Archive.PutEmptyAsync(retirement.Name, default).GetAwaiter().GetResult();
            }
        });

        var refused = await Assert.ThrowsAsync<SnapshotException>(
            () => cluster.Through(0, _ => atProposal).Maker.CreateAsync(request, Token));

        Assert.Equal(Refusal.Horizon, refused.Refusal);
        Assert.Empty(await cluster.ListAsync());
    }

    /// <returns>What deletes the holder.</returns>
    private static async Task<Func<Task>> HoldAsync(ArchivedVolume volume, string holder, ulong baseAt)
    {
        var cluster = volume.Cluster;
        if (holder == "snapshot")
        {
            await cluster.SnapshotAsync("old");
            return () => cluster.Volume.Snapshots(0).DeleteAsync(new() { Volume = cluster.Root, Name = "old" }).ResponseAsync;
        }

        if (holder != "branch")
        {
            await volume.ForgetAsync();
        }

        var branch = await cluster.CreateAsync("dev", r => r.Lsn = baseAt);
        if (holder.StartsWith("child", StringComparison.Ordinal))
        {
            var child = await cluster.CreateAsync(cluster.Request("child", branch));
            await cluster.DeleteAsync(branch.Volume);
            branch = child;
        }

        return () => cluster.DeleteAsync(branch.Volume);
    }

    private static Task UntilDeletedBelowAsync(ArchivedVolume volume, ulong lsn) => TestVolume.Until(
        async () => (await volume.Archive.BasesAsync(withRetired: true, Token)).TrueForAll(found => found.At >= lsn),
        "retention deletes the older base backups");
}
