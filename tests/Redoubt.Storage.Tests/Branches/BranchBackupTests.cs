using System.Text;
using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Archive.Targets;
using Redoubt.Control.Branches;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Tests.Branches.Catalog;
using Redoubt.Storage.Upgrades;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches;

/// <summary>Real storage servers archive branches into a folder.</summary>
[Full]
public sealed class BranchBackupTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-branch-backup-").FullName;

    public BranchBackupTests() => File.WriteAllText(KeyFile, new string('a', 64));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Url => $"file://{_folder}";

    private string KeyFile => Path.Combine(_folder, "key");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_backup_is_opt_in_needs_nothing_of_its_ancestors_and_lets_the_branch_close()
    {
        await using var volume = await TestVolume.StartAsync(1, change: Archived);
        await using var root = await TestBranch.RootAsync(volume);
        await using var parent = await root.BranchAsync("parent");
        await parent.OpenAsync();
        await parent.WriteAsync(3, 2);
        await using var child = await parent.BranchAsync("child");
        await SetAsync(child, isOn: true);
        await UntilRestorableAsync(child);
        await child.UntilClosedAsync();

        Assert.Equal(["child"], await ObjectStores.Open(BranchArchive.UrlOf(Url, "")).FoldersAsync(Token));
        Assert.Equal(root.Id, await (await CatalogAsync(Url)).CurrentAsync(Token));
        await new ArchiveRetention((await CatalogAsync(Url)).Open(root.Id)) { Grace = TimeSpan.Zero }
            .TrimAsync(0, DateTimeOffset.UtcNow, DateTimeOffset.UtcNow, Token);
        await volume.StopAsync(0);
        Directory.Delete(Path.Combine(_folder, root.Id), recursive: true);
        Assert.Equal(5, (await AssertWholeAsync("child", child)).Base.Pages);
    }

    [Fact]
    public async Task Unarchived_WAL_outlasts_its_budget_a_restart_and_the_deletion_of_the_branch()
    {
        await using var volume = await TestVolume.StartAsync(1, change: o => Archived(o) with { LogRetentionBytes = 1 << 20 });
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await SetAsync(branch, isOn: true);
        ulong from = (await UntilRestorableAsync(branch)).FromLsn;

        // The drill ends with the process, and the next one lacks the key.
        await branch.UntilClosedAsync();
        volume.Server(0).Host.Drills.Archive = ArchiveFault.Down;
        File.Move(KeyFile, KeyFile + "-aside");
        await branch.OpenAsync();
        await branch.WriteAsync(0, 800);
        await branch.DisposeAsync();
        await UntilAsync(branch, "the failure", backup => backup.Problem.Length > 0);
        await volume.StopAsync(0);
        await volume.StartAsync(0);
        await UntilAsync(branch, "the failure after a restart", backup => backup.Problem.Length > 0);
        var segment = volume.Server(0).Host.Branches.Open.Find(branch.Id)!.Volume!.Segments[0];
        await Wait.ForAsync("the WAL to be applied", () => Task.FromResult(segment.State().Applied), applied => applied == branch.End);
        segment.FlushNow();
        segment.Upkeep();
        Assert.InRange(segment.State().LogStart, 0UL, from);

        await UntilAsync(branch, "the lag", backup => backup.LagMs > 0);
        await branch.DeleteAsync();
        var branches = volume.Server(0).Host.Branches;
        branches.Service.Reaper.BackupTimeout = TimeSpan.Zero;
        await branches.Service.Reaper.ReapAsync(Token);
        Assert.False(branches.Catalog.IsGone(branch.Id));
        branches.Service.Reaper.BackupTimeout = TimeSpan.FromHours(1);
        File.Move(KeyFile + "-aside", KeyFile);
        await CatalogVolume.Until(() => !Directory.Exists(branch.Folder(0)), "the branch is removed");
        await AssertWholeAsync("a", branch);
        Assert.Equal(from, (await new ArchiveAudit(await ArchiveAsync("a", branch.Id)).RunAsync(null, 0, Token)).Window!.From);
    }

    [Fact]
    public async Task Nothing_from_before_the_last_script_is_archived()
    {
        await using var volume = await TestVolume.StartAsync(1, change: Archived);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("masked");
        await SetAsync(branch, isOn: true, lastScript: branch.Id);
        await branch.OpenAsync();
        await RecordAsync(root.Id);
        await branch.WriteAsync(0);
        await branch.DisposeAsync();
        await branch.UntilClosedAsync();

        // Turning it off and on without naming the script must not open the gate.
        await SetAsync(branch, isOn: false);
        Assert.True((await SetAsync(branch, isOn: true)).Backup.AwaitsScripts);
        await branch.OpenAsync();
        await branch.WriteAsync(1);
        Assert.False(Directory.Exists(Path.Combine(_folder, BranchArchive.Folder)));
        await RecordAsync(root.Id, branch.Id);
        Assert.Equal(branch.End, (await UntilRestorableAsync(branch)).FromLsn);
        var planner = new RestorePlanner(await ArchiveAsync("masked", branch.Id));
        await Assert.ThrowsAsync<ArchiveException>(() => planner.AtLsnAsync(new Lsn(branch.End - 8), Token));

        Task RecordAsync(params string[] ids) =>
            branch.AppendAsync(KeptFile.Here(ControlState.Blank(PgVersion.Pg17), ScriptRecord.Path, ScriptRecord.Encode(ids)).Bytes);
    }

    [Fact]
    public async Task Another_copy_takes_over_and_all_close_afterwards()
    {
        await using var volume = await TestVolume.StartAsync(6, change: Archived);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await SetAsync(branch, isOn: true);
        await branch.OpenAsync(1, 2, 3, 4, 5);
        await branch.WriteAsync(0);
        ulong from = (await UntilRestorableAsync(branch)).FromLsn;
        await volume.StopAsync(0);
        await branch.WriteAsync(1, 4);
        await branch.DisposeAsync();
        Assert.Equal(from, (await UntilRestorableAsync(branch)).FromLsn);
        await branch.UntilClosedAsync();
        await AssertWholeAsync("a", branch);
    }

    [Fact]
    public async Task A_commit_whose_writer_died_before_it_reported_the_VDL_is_archived()
    {
        await using var volume = await TestVolume.StartAsync(3, change: Archived);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await SetAsync(branch, isOn: true);
        await branch.OpenAsync();
        await branch.WriteAsync(0);
        await UntilRestorableAsync(branch);
        await branch.SendAsync(1);
        ulong acknowledged = branch.Writer.End;
        await branch.Writer.UntilAcked([0, 1, 2], acknowledged);
        await branch.DisposeAsync();

        await branch.DeleteAsync();
        await CatalogVolume.Until(() => !Directory.Exists(branch.Folder(0)), "the branch is removed");
        Assert.Equal(acknowledged, (await new RestorePlanner(await ArchiveAsync("a", branch.Id)).EndAsync(Token)).At);
    }

    [Fact]
    public async Task A_reset_begins_another_volume_and_a_time_finds_the_one_of_then_also_in_its_sleep()
    {
        await using var cluster = await CatalogVolume.StartAsync(3, groups: 2, Archived);
        var first = await cluster.CreateAsync("dev", request => request.Backup = true);
        await Wait.ForAsync("a window", () => cluster.ListAsync(), listed => listed[0].Backup.ToLsn == first.Lsn);
        await CatalogVolume.Until(() => cluster.Up.All(i => cluster.Volume.Server(i).Host.Branches.Open.All.Count == 0), "it closes");
        var asleep = new RecoveryTarget.AtTime(DateTimeOffset.UtcNow);
        Assert.Equal(first.Volume, await FindAsync(first.Volume, asleep));

        await cluster.WriteAsync(2);
        var second = await cluster.CreateAsync("dev", request => (request.Backup, request.Replaces) = (true, first.Volume));
        await Wait.ForAsync("the new window", () => cluster.ListAsync(), listed => listed[0].Backup.ToLsn == second.Lsn);
        await cluster.UntilGoneAsync(first.Volume);
        await Wait.ForAsync("its lineage", CurrentAsync, current => current == second.Volume);
        Assert.Equal(first.Volume, await FindAsync(second.Volume, asleep));
        Assert.Equal(second.Volume, await FindAsync(second.Volume, new RecoveryTarget.Latest()));

        async Task<string?> CurrentAsync() => await (await CatalogAsync(BranchArchive.UrlOf(Url, "dev"))).CurrentAsync(Token);

        async Task<string> FindAsync(string volume, RecoveryTarget target) =>
            (await new TargetFinder(await CatalogAsync(BranchArchive.UrlOf(Url, "dev")), _ => { }).FindAsync(volume, target, Token))
            .Base.Volume;
    }

    [Fact]
    public async Task A_backup_that_is_off_takes_no_WAL_and_keeps_no_pin_and_neither_holds_up_expiry()
    {
        await using var volume = await TestVolume.StartAsync(1, change: Archived);
        await using var root = await TestBranch.RootAsync(volume);
        await using var branch = await root.BranchAsync("a");
        await SetAsync(branch, isOn: true);
        await UntilRestorableAsync(branch);
        Assert.Null((await SetAsync(branch, isOn: false)).Backup);
        await branch.UntilClosedAsync();
        await branch.OpenAsync();
        await branch.WriteAsync(0);
        await branch.DisposeAsync();
        await PinAsync();
        await Wait.ForAsync("the pin to go", () => branch.Volume.StateAsync(0), state => state.Pins == 0);
        await branch.UntilClosedAsync();
        Assert.Equal(root.End, (await new RestorePlanner(await ArchiveAsync("a", branch.Id)).EndAsync(Token)).At);

        await SetAsync(branch, isOn: true);
        await UntilRestorableAsync(branch);
        volume.Server(0).Host.Drills.Archive = ArchiveFault.Down;
        await PinAsync();
        long soon = DateTimeOffset.UtcNow.AddSeconds(2).ToUnixTimeMilliseconds();
        await volume.Branches(0).UpdateAsync(new() { Root = root.Id, Volume = branch.Id, ExpiresUnixMs = soon }, cancellationToken: Token);
        await CatalogVolume.Until(() => volume.Server(0).Host.Branches.Catalog.Find(branch.Id)?.IsHidden != false, "the branch expires");
        volume.Server(0).Host.Drills.Archive = ArchiveFault.None;
        await CatalogVolume.Until(() => !Directory.Exists(branch.Folder(0)), "the branch is removed");
        await AssertWholeAsync("a", branch);

        async Task PinAsync() => await volume.Snapshots(0).CreateAsync(
            new CreateSnapshotRequest { Volume = branch.Id, Name = "archive-left", NeededBy = BaseArchiver.NeededBy });
    }

    [Fact]
    public async Task A_backup_is_refused_without_an_archive()
    {
        await using var cluster = await CatalogVolume.StartAsync(1);
        await CatalogVolume.RefusedAsync(Refusal.Malformed, "has no archive", () => cluster.CreateAsync("a", r => r.Backup = true));
        var request = new SetBackupRequest { Root = cluster.Root, Volume = (await cluster.CreateAsync("b")).Volume, Backup = true };
        await CatalogVolume.RefusedAsync(Refusal.Malformed, "has no archive", async () => await cluster.Client(0).SetBackupAsync(request));
        Assert.Equal("b", await cluster.NamesAsync());
    }

    [Fact]
    public async Task A_pin_that_was_stored_without_the_setting_never_turns_it_off()
    {
        await using var cluster = await CatalogVolume.StartAsync(3, change: Archived);
        var branch = await cluster.CreateAsync("b");
        var set = new SetBackupRequest { Root = cluster.Root, Volume = branch.Volume, Backup = true };
        await cluster.Client(0).SetBackupAsync(set, cancellationToken: Token);
        var update = new UpdateBranchRequest { Root = cluster.Root, Volume = branch.Volume, MaxBytes = 1 << 30 };
        Assert.NotNull((await cluster.Client(0).UpdateAsync(update, cancellationToken: Token)).Backup);
        var known = cluster.Branches(0).Catalog.View.Named("b")!.Branch!;
        var dropped = known with { Backup = BackupSetting.Never, Version = known.Version + 1 };
        Assert.True(known.Join(dropped).Backup.IsOn && dropped.Join(known).Backup.IsOn);
    }

    [Fact]
    public void The_stored_file_of_format_9_is_read()
    {
        string data = Path.Combine(ReleaseFixture.Releases, "branch-backup-format-9");
        Assert.Null(FormatCheck.FindUnknown([data]));
        var file = SegmentFile.Read(RealDisk.Instance, Path.Combine(data, "group-0"))!;
        var pin = Assert.Single(file.Pins, p => p.IsOfBranch());
        Assert.Equal(new BackupSetting(1, true, pin.Id), pin.Branch!.Backup);
        Assert.StartsWith("redoubt-segment 9 ", Encoding.ASCII.GetString(file.Encode().Header), StringComparison.Ordinal);
    }

    private static async Task<Branch> SetAsync(TestBranch branch, bool isOn, string lastScript = "") => await branch.Volume.Branches(0)
        .SetBackupAsync(new() { Root = branch.Volume.Root, Volume = branch.Id, Backup = isOn, LastScript = lastScript });

    private static Task<BranchBackup> UntilAsync(TestBranch branch, string what, Func<BranchBackup, bool> holds) => Wait.ForAsync(
        what,
        async () => (await branch.Volume.Branches(branch.Volume.Shape.Copies - 1).ListAsync(new() { Root = branch.Volume.Root }))
            .Branches.Single(b => b.Volume == branch.Id).Backup,
        holds,
        backup => backup);

    private static Task<BranchBackup> UntilRestorableAsync(TestBranch branch) =>
        UntilAsync(branch, "all to be restorable", backup => backup.ToLsn == branch.End && backup.Problem.Length == 0);

    private async Task<ArchiveCatalog> CatalogAsync(string url)
    {
        var catalog = new ArchiveCatalog(ObjectStores.Open(url), ObjectSeal.FromFile(KeyFile));
        await catalog.ListAsync(Token);
        return catalog;
    }

    private StorageOptions Archived(StorageOptions options) => BranchHostingTests.Brief(options) with
    {
        Archive = new ArchiveOptions(Url, KeyFile) { Every = TimeSpan.FromMilliseconds(50), Identity = new("demo", Fork: null) },
    };

    private async Task<VolumeArchive> ArchiveAsync(string name, string volume) =>
        (await CatalogAsync(BranchArchive.UrlOf(Url, name))).Open(volume);

    /// <summary>Reads every object, and finds the branch's end.</summary>
    private async Task<RestorePoint> AssertWholeAsync(string name, TestBranch branch)
    {
        var archive = await ArchiveAsync(name, branch.Id);
        Assert.Empty((await new ArchiveCheck(archive, (_, _) => { }).RunAsync(Token)).Problems);
        var end = await new RestorePlanner(archive).EndAsync(Token);
        Assert.Equal(branch.End, end.At);
        return end;
    }
}
