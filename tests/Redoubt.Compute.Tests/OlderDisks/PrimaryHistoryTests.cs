using Npgsql;
using Redoubt.Compute.Tests.Sleep;
using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.OlderDisks;

/// <summary>A real primary whose storage disks are put back: while it runs, while it sleeps, and after its crash.</summary>
[Full]
public sealed class PrimaryHistoryTests
{
    private const string Values = "SELECT string_agg(v, ' ' ORDER BY v) FROM t";

    [Theory]
    [InlineData(true, "base new")]
    [InlineData(false, "base later new")]
    public async Task A_running_primary_waits_for_the_last_copy_and_opens_the_volume_with_all_that_is_left(bool isLastOlder, string left)
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(3));
        var primary = await volume.StartAgentAsync("primary");
        await primary.ExecuteAsync("CREATE TABLE t AS SELECT 'base' AS v");
        var saved = await SavedDisks.TakeAsync(volume);
        await primary.ExecuteAsync("INSERT INTO t VALUES ('later')");

        // It keeps WAL in memory until all copies have acknowledged it, and would send that again.
        var end = Lsn.Parse((await primary.StatusAsync()).Text("vdl"));
        await primary.WhenAsync(
            "all acknowledgements", s => s.GetProperty("segments").EnumerateArray().All(copy => Lsn.Parse(copy.Text("scl")) >= end));

        await saved.PutBackAsync(isLastOlder ? [0, 1, 2] : [0, 1]);
        saved.Start(0, 1);
        await primary.WhenAsync(
            "the wait for the last copy", s => s.Text("message").Contains("older copy; start storage-2,", StringComparison.Ordinal));
        saved.Start(2);
        await primary.WhenStateAsync(ProcessStates.Ready);
        await primary.ExecuteAsync("INSERT INTO t VALUES ('new')");
        Assert.Equal(left, await primary.QueryAsync(Values));
    }

    [Fact]
    public async Task The_running_primary_of_a_branch_opens_it_again()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        using var channel = volume.Channel(0);
        await volume.WhenStorageAsync(0, 0, "a vote", s => s.Vote is not null);
        var branch = await new BranchService.BranchServiceClient(channel).CreateAsync(
            new CreateBranchRequest { Root = volume.Id, ParentVolume = volume.Id, Name = "dev", Volume = Guid.NewGuid().ToString() },
            cancellationToken: Wait.Token());
        var primary = await volume.StartAgentAsync("dev", volume.SettingsOf(branch));
        await primary.ExecuteAsync("CREATE TABLE t AS SELECT 'base' AS v");
        var saved = await SavedDisks.TakeAsync(volume);
        await primary.ExecuteAsync("INSERT INTO t VALUES ('undone')");

        await saved.PutBackAsync(0);
        saved.Start(0);
        await primary.WhenLoggedAsync("storage lacks acknowledged WAL");
        await FirstAnswer.OfAsync(() => primary.QueryAsync("INSERT INTO t VALUES ('new') RETURNING v"));
        Assert.Equal("base new", await primary.QueryAsync(Values));
    }

    [Fact]
    public async Task A_sleeping_primary_wakes_and_gives_up_its_files()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        using var gateway = new GatewayPeer(volume);
        var primary = await volume.StartAgentAsync(
            "primary", new Dictionary<string, string> { ["REDOUBT_GATEWAY_FILE"] = volume.WriteFile("gateway.json", gateway.Settings()) });
        await primary.ExecuteAsync("CREATE TABLE t AS SELECT 'base' AS v");
        var saved = await SavedDisks.TakeAsync(volume);
        await primary.ExecuteAsync("INSERT INTO t VALUES ('undone')");
        await primary.SleepAsync();

        await saved.PutBackAsync(0);
        saved.Start(0);
        await primary.WhenLoggedAsync("Woken by storage disks that were put back");
        Assert.Equal("base", await primary.QueryAsync(Values));
    }

    [Fact]
    public async Task The_hint_bits_in_the_files_of_a_crash_bring_no_undone_commit_back()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var primary = await volume.StartAgentAsync("primary");
        await primary.ExecuteAsync("CREATE TABLE t AS SELECT 'base' AS v");
        await using var open = await primary.SessionAsync("BEGIN; INSERT INTO t VALUES ('undone')");
        await primary.ExecuteAsync("CHECKPOINT");
        var saved = await SavedDisks.TakeAsync(volume);

        // The reader marks the row as committed, which leaves the page's LSN as it is.
        await using var commit = new NpgsqlCommand("COMMIT", open);
        await commit.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        Assert.Equal("base undone", await primary.QueryAsync(Values));
        await primary.ExecuteAsync("CHECKPOINT");

        primary.Kill();
        await saved.PutBackAsync(0);
        saved.Start(0);
        primary = await volume.StartAgentAsync("primary");
        Assert.Equal("base", await primary.QueryAsync(Values));
    }

    [Fact]
    public void A_directory_is_not_reused_with_another_shutdown_checkpoint_at_the_same_LSN()
    {
        var (storage, file) = StopAt(DateTimeOffset.UnixEpoch.AddDays(1));
        var (other, otherFile) = StopAt(DateTimeOffset.UnixEpoch.AddDays(2));
        Assert.Equal(storage.LastRecordStart, other.LastRecordStart);
        Assert.Equal((true, false), (storage.IsCleanEnd(file), storage.IsCleanEnd(otherFile)));

        static (ControlState, byte[]) StopAt(DateTimeOffset time)
        {
            var control = ControlState.Blank(PgVersion.Pg17);
            control.MoveTo(new Lsn(0x1000100), new Lsn(0x1000080));
            var checkpoint = control.MakeShutdownCheckpoint(PgVersion.Pg17, time);
            byte[] file = control.MakeControlFile(PgVersion.Pg17, checkpoint);
            control.Apply(PgVersion.Pg17, new WalRecord(checkpoint.Start, checkpoint.End, checkpoint.Record));
            return (control, file);
        }
    }
}
