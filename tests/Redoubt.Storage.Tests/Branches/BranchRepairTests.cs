using Grpc.Core;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Tests.Branches;

/// <summary>A copy of a branch that was away, lost or damaged becomes whole again, without anybody asking for the branch.</summary>
[Full]
public sealed class BranchRepairTests
{
    [Fact]
    public async Task A_branch_opens_with_a_zone_down_and_the_zone_catches_up_after_the_others_have_restarted()
    {
        await using var volume = await TestVolume.StartAsync(6, change: BranchHostingTests.Brief);
        await using var root = await TestBranch.RootAsync(volume);
        await root.DisposeAsync();
        await volume.StopAsync(2);
        await volume.StopAsync(5);
        await using var branch = await root.BranchAsync("a");
        await branch.OpenAsync();
        await branch.WriteAsync(1, 4);
        await branch.DisposeAsync();
        await branch.UntilClosedAsync();
        foreach (int i in new[] { 0, 1, 3, 4 })
        {
            await volume.StopAsync(i);
            await volume.StartAsync(i);
        }

        await volume.StartAsync(2);
        await UntilWholeAsync(branch, 2);
    }

    [Theory]
    [InlineData("disk")]
    [InlineData("folder")]
    [InlineData("segment file")]
    [InlineData("no segment file")]
    [InlineData("page store")]
    public async Task A_copy_is_rebuilt_from_its_peers(string lost)
    {
        await using var volume = await TestVolume.StartAsync(3, change: BranchHostingTests.Brief);
        await using var root = await TestBranch.RootAsync(volume);
        await using TestBranch branch = await root.BranchAsync("a"), unopened = await root.BranchAsync("b");
        await branch.OpenAsync();
        await branch.WriteAsync(1, 4);
        await branch.DisposeAsync();
        await volume.StopAsync(1);
        string group = Path.Combine(branch.Folder(1), "group-0");
        switch (lost)
        {
            case "disk":
                volume.Wipe(1);
                break;
            case "folder":
                Directory.Delete(branch.Folder(1), recursive: true);
                break;
            case "segment file":
                File.AppendAllText(Path.Combine(group, SegmentFile.FileName), "x");
                break;
            case "no segment file":
                File.Delete(Path.Combine(group, SegmentFile.FileName));
                break;
            default:
                File.WriteAllText(Path.Combine(group, "pages-1", "CURRENT"), "MANIFEST-999999\n");
                break;
        }

        await volume.StartAsync(1);
        if (lost is "segment file" or "page store")
        {
            // Only an opening finds it.
            await branch.AssertPagesAsync(1);
            volume.WakeIssuer();
        }

        await UntilWholeAsync(branch, 1);
        Assert.False(Directory.Exists(unopened.Folder(1)));
        await TestVolume.Until(() => Task.FromResult(!Directory.Exists(group + ".damaged")), "the damaged folder is removed");
        await branch.OpenAsync(0, 1);
        await branch.WriteAsync(0);
        await branch.AssertPagesAsync(1);
    }

    [Fact]
    public async Task The_only_copy_of_a_damaged_branch_is_kept_and_the_root_goes_on()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await branch.OpenAsync();
        await branch.WriteAsync(1);
        await volume.StopAsync(0);
        string file = Path.Combine(branch.Folder(0), "group-0", SegmentFile.FileName);
        byte[] good = File.ReadAllBytes(file);
        File.AppendAllText(file, "x");
        await volume.StartAsync(0);

        var refused = await Assert.ThrowsAsync<RpcException>(() => branch.Volume.StateAsync(0));
        Assert.Contains("cannot open branch 'a'", refused.Status.Detail, StringComparison.Ordinal);
        await root.OpenAsync();
        await root.WriteAsync(0);
        await root.AssertPagesAsync(0);

        File.WriteAllBytes(file, good);
        await branch.AssertPagesAsync(0);
    }

    [Fact]
    public async Task A_folder_of_a_newer_format_is_refused_and_left_as_it_is()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await branch.OpenAsync();
        await volume.StopAsync(1);
        string file = Path.Combine(branch.Folder(1), "group-0", SegmentFile.FileName);
        string newer = "redoubt-segment 99 " + File.ReadAllText(file).Split(' ', 3)[2];
        File.WriteAllText(file, newer);
        await volume.StartAsync(1);

        var refused = await Assert.ThrowsAsync<RpcException>(() => branch.Volume.StateAsync(1));
        Assert.Contains("has format 99", refused.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(newer, File.ReadAllText(file));
    }

    [Fact]
    public async Task A_visit_finds_and_repairs_corruption_in_a_closed_branch()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await branch.OpenAsync();
        await branch.WriteAsync(1);
        await branch.Writer.UntilApplied([0]);
        await branch.DisposeAsync();
        volume.Server(0).Host.Branches.Open.Find(branch.Id)!.Volume!.Segments[0].SpoilRow(TestBranch.Key(1), branch.End);
        await volume.StopAsync(0);

        File.SetLastWriteTimeUtc(Path.Combine(branch.Folder(0), "visited"), DateTime.UtcNow.AddDays(-2));
        volume.Change = o => o with { ScrubBytesPerSecond = 4 << 20 };
        await volume.StartAsync(0);
        var host = volume.Server(0).Host;
        Segment? visited = null;
        await TestVolume.Until(
            () => Task.FromResult((visited ??= host.Branches.Open.Find(branch.Id)?.Volume?.Segments[0])?.Metrics.CorruptionRepaired > 0),
            "it is repaired");
        await TestVolume.Until(
            () => Task.FromResult(File.GetLastWriteTimeUtc(Path.Combine(branch.Folder(0), "visited")) > DateTime.UtcNow.AddDays(-1)),
            "the visit is recorded");
        await TestVolume.Until(() => Task.FromResult(!branch.IsOpenOn(0)), "it closes again");
        Assert.Equal(0, host.Segments[0].Metrics.CorruptionFound);
    }

    [Fact]
    public async Task Only_the_damaged_group_of_a_branch_is_replaced()
    {
        await using var volume = await TestVolume.StartAsync(3, groups: 2);
        await using var second = new TestWriter(volume, 1, group: 1);
        await second.OpenAsync([0, 1, 2]);
        await using var root = await TestBranch.RootAsync(volume, pages: 0);
        await root.AppendAsync(TestRecords.Commit(1000));
        second.Vdl = root.End;
        await Task.WhenAll(Enumerable.Range(0, 3).Select(i => second.HeartbeatAsync(i)));
        await using var branch = await root.BranchAsync("a");
        await TestVolume.Until(() => Task.FromResult(volume.Server(1).Host.Branches.Catalog.Find(branch.Id) is not null), "it is known");
        Assert.True((await branch.Volume.StateAsync(1, group: 1)).Joined);
        await volume.StopAsync(1);
        File.AppendAllText(Path.Combine(branch.Folder(1), "group-1", SegmentFile.FileName), "x");

        await volume.StartAsync(1);
        Assert.True((await branch.Volume.StateAsync(1, group: 0)).Joined);
        Assert.Equal(
            ["group-0", "group-1", "group-1.damaged"], Directory.GetDirectories(branch.Folder(1)).Select(Path.GetFileName).Order());
        volume.WakeIssuer();
        await TestVolume.Until(async () => (await branch.Volume.StateAsync(1, group: 1)).Joined, "the group has joined again");
    }

    /// <summary>Only looks, because a request would open the branch.</summary>
    private static async Task UntilWholeAsync(TestBranch branch, int copy)
    {
        var host = branch.Volume.Server(copy).Host;
        await TestVolume.Until(
            () => Task.FromResult(host.Branches.Report is { Incomplete: 0 }
                && host.Branches.Members.Answer(new() { Segment = branch.Volume.Of(branch.Volume.Root).Id() }).Opened
                    .Any(s => s.Volume == branch.Id && s.Scl == branch.End)),
            "the copy is whole");
        await branch.AssertPagesAsync(copy);
    }
}
