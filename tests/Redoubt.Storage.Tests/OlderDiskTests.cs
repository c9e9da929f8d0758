using System.Text;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Rollbacks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Upgrades;

namespace Redoubt.Storage.Tests;

/// <summary>Disks that are put back (docs/decisions/0155). The simulator's scripts cover those that are noticed in time.</summary>
public sealed class OlderDiskTests
{
    [Fact, Full]
    public async Task A_disk_whose_only_witness_was_down_loses_its_vote_when_that_returns_and_says_so()
    {
        await using var volume = await TestVolume.StartAsync(3);
        string disk = volume.DataDir(0), file = Path.Combine(disk, "group-0", SegmentFile.FileName);
        await volume.StopAsync(2);
        await volume.StopAsync(0);
        byte[] older = await File.ReadAllBytesAsync(file);
        await volume.StartAsync(0);
        var before = await UntilAsync(volume, "to vote in a new run", s => s.Vote is not null);
        await Wait.ForAsync(
            "storage-1 to see that run", () => volume.StateAsync(1), s => s.Seen.Any(x => x.Run == before.History.Runs[^1].Id));
        await volume.StopAsync(0);
        await volume.StopAsync(1);

        // Nothing else was written meanwhile, so this is the whole disk as it was.
        await File.WriteAllBytesAsync(file, older);
        File.Delete(Path.Combine(Path.GetDirectoryName(disk)!, "membership"));
        await volume.LaunchAsync(0);
        Assert.Null((await volume.StateAsync(0)).Vote);
        await volume.LaunchAsync(2);
        await UntilAsync(volume, "to vote with a write quorum", s => s.Vote is not null);

        await volume.StartAsync(1);
        var after = await UntilAsync(volume, "to rejoin as another disk", s => s.Vote is not null && s.Disk != before.Disk);
        Assert.Contains("voted before that was noticed", after.Rollback, StringComparison.Ordinal);
    }

    [Fact]
    public void The_stored_file_of_format_8_is_read()
    {
        string data = Path.Combine(ReleaseFixture.Releases, "segment-format-8");
        Assert.Null(FormatCheck.FindUnknown([data]));
        var file = SegmentFile.Read(RealDisk.Instance, Path.Combine(data, "group-0"))!;
        Assert.Equal((6UL, RollbackKind.Restored), (file.Configuration!.Restored, file.Memory!.Rollback));
        Assert.Equal(2, file.Memory.Seen.Count(s => file.Configuration.ToMessage().Names(s.ToMessage())));
        Assert.InRange(file.Memory.Version, file.Memory.Runs[^1].FirstVersion + 1, ulong.MaxValue);
        Assert.StartsWith("redoubt-segment 8 ", Encoding.ASCII.GetString(file.Encode().Header), StringComparison.Ordinal);
    }

    private static Task<SegmentState> UntilAsync(TestVolume volume, string what, Func<SegmentState, bool> condition) =>
        Wait.ForAsync($"storage-0 {what}", () => volume.StateAsync(0), condition);
}
