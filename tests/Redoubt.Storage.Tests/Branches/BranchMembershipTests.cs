namespace Redoubt.Storage.Tests.Branches;

/// <summary>New disks join branches in the background (docs/decisions/0143). The simulation has the traps.</summary>
public sealed class BranchMembershipTests
{
    [Fact]
    public async Task Every_branch_outlives_the_replacement_of_all_disks()
    {
        await using var volume = await TestVolume.StartAsync(3, change: BranchHostingTests.Brief);
        await using var root = await TestBranch.RootAsync(volume);
        await using TestBranch parent = await root.BranchAsync("parent"), unopened = await root.BranchAsync("unopened");
        await root.WriteAsync(0, 3);
        await root.DisposeAsync();
        await parent.OpenAsync();
        await parent.WriteAsync(1, 4);
        await using var child = await parent.BranchAsync("child");
        await parent.WriteAsync(0, 5);
        await parent.DisposeAsync();
        await child.OpenAsync();
        await child.WriteAsync(4, 2);
        await child.DisposeAsync();
        await parent.DeleteAsync();

        for (int copy = 0; copy < 3; copy++)
        {
            await volume.StopAsync(copy);
            volume.Wipe(copy);
            await volume.StartAsync(copy);
            await TestVolume.Until(
                async () => await volume.StateAsync(copy) is { Joined: true, Configuration.Next.Count: 0 }
                    && volume.Server(copy).Host.Branches.Report is { Count: 3, Incomplete: 0 },
                $"storage-{copy} has joined all branches");
        }

        Assert.DoesNotContain(Enumerable.Range(0, 3).Select(unopened.Folder), Directory.Exists);
        foreach (var branch in new[] { child, unopened })
        {
            await branch.OpenAsync();
            await Task.WhenAll(Enumerable.Range(0, 3).Select(branch.AssertPagesAsync));
        }
    }
}
