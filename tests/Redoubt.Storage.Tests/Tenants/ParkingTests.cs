using System.Security.Cryptography;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Archive.Targets;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Tests.Branches;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Tenants;

/// <summary>Copies that close their files while nobody uses them.</summary>
[Full]
public sealed class ParkingTests : IDisposable
{
    private static readonly int[] All = [0, 1, 2];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redoubt-parking-");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Polls_open_no_parked_copy_and_a_writer_finds_the_same_run_with_a_node_down()
    {
        await using var volume = await ParkedVolume.StartAsync(3, o => o with { HistoryWindow = TimeSpan.FromDays(1) });
        var root = await SleeperAsync(volume);
        var before = await volume.StateAsync(0);
        await volume.UntilLeftAloneAsync(0);
        await volume.StopAsync(2);

        await root.OpenAsync();
        await root.WriteAsync(1, 4);
        await root.DisposeAsync();

        await volume.UntilLeftAloneAsync(0);
        var after = await volume.StateAsync(0);
        Assert.Equal(before.History.Runs.Select(run => run.Id), after.History.Runs.Select(run => run.Id));
        Assert.Equal((root.End, root.End, false), (after.Applied, after.Flushed, after.Unchecked));
        Assert.True(after.PageStoreBytes > 0);
        await volume.StartAsync(2);
        await Task.WhenAll(All.Select(root.AssertPagesAsync));
    }

    [Fact]
    public async Task A_parked_copy_that_agrees_with_its_peers_polls_only_the_next_one()
    {
        await using var volume = await ParkedVolume.StartAsync(3, o => o with { GossipEvery = TimeSpan.FromMilliseconds(10) });
        await SleeperAsync(volume);
        string next = (await volume.StateAsync(2)).Disk;
        int inARow = 0;

        volume.Server(1).Host.Root.Peers.Heard += state => inARow = state.Disk == next ? inARow + 1 : 0;

        await Wait.UntilAsync("twenty polls of the same peer", () => Volatile.Read(ref inARow) >= 20);
    }

    [Fact]
    public async Task Dedicated_storage_does_not_park()
    {
        await using var volume = await TestVolume.StartAsync(
            1, change: o => o with { IdleAfter = ParkedVolume.Soon, IdleUpkeepEvery = TimeSpan.FromSeconds(1) });
        await SleeperAsync(volume);
        await TestVolume.Until(async () => (await volume.StateAsync(0)).Idle, "the process is idle");
        await volume.RoundsAsync(0, 2);

        Assert.False(volume.Segment(0).Store.IsParked || volume.Segment(0).Log.IsParked);
    }

    [Fact]
    public async Task A_copy_parks_only_when_all_is_archived_and_keeps_up_the_heartbeat()
    {
        var options = new ArchiveOptions($"file://{_folder.FullName}") { Every = ParkedVolume.Soon, Identity = new("shop", null) };
        await using var volume = await ParkedVolume.StartAsync(1, o => o with { Archive = options });
        var (root, host) = (await TestBranch.RootAsync(volume), volume.Server(0).Host);
        await TestVolume.Until(
            () => Task.FromResult(host.Segments[0].Archive!.State.Health?.IsRestorable == true && !host.Segments[0].AwaitsArchive),
            "there is a base backup");
        host.Drills.Archive = ArchiveFault.Down;
        await root.WriteAsync(0);
        await root.DisposeAsync();
        await TestVolume.Until(() => Task.FromResult(host.Budget.IsIdle), "the copy is idle");
        await volume.RoundsAsync(0, 2);
        Assert.False(host.IsParked);

        host.Drills.Archive = ArchiveFault.None;
        await volume.UntilLeftAloneAsync(0);

        Assert.Equal(root.End, (await volume.StateAsync(0)).Archived);
        var parked = DateTimeOffset.UtcNow;
        using var store = ObjectStores.Open(options.Url);
        var archive = new VolumeArchive(store, ObjectSeal.FromFileWhenThere(null), volume.Volume);
        await TestVolume.Until(async () => (await Heartbeat.ReadAsync(archive, Token))?.Time > parked, "there is a new heartbeat");
    }

    [Fact]
    public async Task A_parked_copy_writes_the_base_backup_that_retention_needs()
    {
        var (time, retention) = (new SkippedTime(), TimeSpan.FromHours(4));
        var options = new ArchiveOptions($"file://{_folder.FullName}") { Every = ParkedVolume.Soon, Retention = retention };
        await using var volume = await ParkedVolume.StartAsync(1, o => o with { Archive = options, Time = time });
        var (root, archive) = (await TestBranch.RootAsync(volume), volume.Segment(0).Archive!);
        await TestVolume.Until(() => Task.FromResult(archive.State.Base > 0), "there is a base backup");
        await root.WriteAsync(0, 32);
        await root.DisposeAsync();
        await volume.UntilParkedAsync(0);
        Assert.True(archive.State.Base < root.End);

        time.Skip(retention);

        await TestVolume.Until(() => Task.FromResult(archive.State.Base == root.End), "there is another", TestVolume.BackgroundPatience);
        await volume.UntilParkedAsync(0);
    }

    [Fact]
    public async Task A_parked_copy_deletes_an_expired_branch_and_collects_its_garbage()
    {
        var time = new SkippedTime();
        await using var volume = await ParkedVolume.StartAsync(1, o => o with { Time = time });
        var root = await TestBranch.RootAsync(volume);
        var branch = await root.BranchAsync("brief");
        await root.WriteAsync(0);
        await root.Writer.HeartbeatAsync(0, horizon: root.End);
        await TestVolume.Until(async () => (await volume.StateAsync(0)).Horizon == root.End, "the horizon moves");
        await root.DisposeAsync();
        long expires = time.GetUtcNow().AddHours(1).ToUnixTimeMilliseconds();
        await volume.Branches(0).UpdateAsync(
            new() { Root = volume.Root, Volume = branch.Id, ExpiresUnixMs = expires }, cancellationToken: Token);
        Assert.Equal(2, volume.Rows(TestBranch.Key(0)).Count);
        await volume.UntilLeftAloneAsync(0);
        string[] tables = volume.Files(0, "*.sst");

        await TestVolume.Until(
            () =>
            {
                // Skipped time ends no timer.
                time.Skip(TimeSpan.FromMinutes(10));
                volume.Server(0).Host.Branches.Service.Reaper.Wake();
                return Task.FromResult(!tables.SequenceEqual(volume.Files(0, "*.sst")));
            },
            "deletions are flushed");

        Assert.Empty(volume.Server(0).Host.Branches.Catalog.Entries);
        Assert.Single(volume.Rows(TestBranch.Key(0)));
    }

    [Fact]
    public async Task Parking_at_any_moment_loses_nothing_of_appends_reads_snapshots_branches_and_a_rebuild()
    {
        await using var volume = await ParkedVolume.StartAsync(3);
        await using var root = await TestBranch.RootAsync(volume);
        using var stop = new CancellationTokenSource();
        var parking = Task.WhenAll(All[..2].Select(copy => Task.Factory.StartNew(
            () =>
            {
                while (!stop.Token.WaitHandle.WaitOne(2))
                {
                    volume.Segment(copy).Park();
                }
            },
            Token, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        try
        {
            for (uint round = 0; round < 8; round++)
            {
                await root.WriteAsync(round, 20);
                await using var branch = await root.BranchAsync($"b{round}");
                await volume.Snapshots(0).CreateAsync(new() { Volume = volume.Root, Name = $"s{round}" }, cancellationToken: Token);
                await branch.OpenAsync();
                await Task.WhenAll(branch.WriteAsync(round), root.WriteAsync(0, 20));
                await Task.WhenAll(All.Select(root.AssertPagesAsync).Concat(All.Select(branch.AssertPagesAsync)));
                await TestVolume.Until(() => Task.FromResult(volume.Segment(0).IsParked), "the root parks under its writer");
            }

            await WipeAsync(volume, 2);
            await root.AssertPagesAsync(2);
        }
        finally
        {
            await stop.CancelAsync();
            await parking;
        }

        Assert.All(All, copy => Assert.Equal(0, volume.Segment(copy).Metrics.CorruptionFound));
        await volume.StopAsync(0);
        await volume.StartAsync(0);
        await root.AssertPagesAsync(0);
        Assert.Equal(0, volume.Segment(0).Metrics.CorruptionFound);
    }

    [Fact]
    public async Task A_parked_copy_gives_back_the_log_of_initdb_keeps_its_history_and_rebuilds_a_peer()
    {
        await using var volume = await ParkedVolume.StartAsync(3, o => o with { HistoryWindow = TimeSpan.FromDays(1) });
        var root = await TestBranch.RootAsync(volume, pages: 0);
        for (int file = 0; file < 24; file++)
        {
            var item = new ImportItemWriter().File($"file-{file}", RandomNumberGenerator.GetBytes(100_000));
            await root.Writer.SendAsync(All, root.Writer.Frame(item.ToArray(), length: 1, LogEntryKind.Import));
        }

        await root.CommitAsync();
        await root.Writer.UntilApplied(All);
        await root.WriteAsync(0, 3);
        var (early, model) = (root.End, root.Model());
        await root.WriteAsync(0, 200);
        await root.DisposeAsync();

        await TestVolume.Until(
            () => Task.FromResult(All.All(copy => volume.Files(copy, LogFile.NameOf(2)) is [])), "the files before the WAL are gone");
        await volume.UntilParkedAsync(All);
        Assert.Empty(volume.Files(0, LogFile.NameOf(volume.Segment(0).Log.Newest + 1)));
        Assert.InRange((await volume.StateAsync(0)).LogStart, 1UL, SegmentCore.FirstRecordLsn);
        await using var past = await root.BranchAtAsync("past", early, model);
        await past.OpenAsync();
        await past.AssertPagesAsync(0);
        await past.DisposeAsync();
        await volume.UntilParkedAsync(All);
        await WipeAsync(volume, 2);
        await root.AssertPagesAsync(2);
    }

    [Theory]
    [InlineData("0000000000000001.log")]
    [InlineData("*.blob")]
    [InlineData("MANIFEST-*")]
    public async Task The_scrub_repairs_what_rots_while_a_copy_is_parked(string pattern)
    {
        var time = new SkippedTime();
        await using var volume = await ParkedVolume.StartAsync(3, o => o with { Time = time });
        var root = await SleeperAsync(volume);
        await volume.UntilLeftAloneAsync(2);
        using (var file = File.OpenHandle(volume.Files(2, pattern)[0], FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            RandomAccess.Write(file, "corrupt"u8, Math.Min(LogFile.HeaderLength + 2000, RandomAccess.GetLength(file) / 2));
        }

        await TestVolume.Until(
            () =>
            {
                time.Skip(volume.Segment(2).Metrics.CorruptionFound == 0 ? volume.Options(2).ParkedScrubEvery : TimeSpan.Zero);
                return Task.FromResult(volume.Segment(2).Metrics.CorruptionRepaired > 0);
            },
            "the scrub repairs");
        await root.AssertPagesAsync(2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_store_that_was_emptied_while_parked_serves_nothing_and_is_rebuilt(bool writesFirst)
    {
        await using var volume = await ParkedVolume.StartAsync(3);
        await using var root = await SleeperAsync(volume);
        await volume.UntilLeftAloneAsync(2);
        Array.ForEach(Directory.GetFiles(Path.GetDirectoryName(volume.Files(2, "CURRENT")[0])!), File.Delete);
        if (writesFirst)
        {
            await root.OpenAsync();
            await root.WriteAsync(2, 2);
        }

        await root.AssertPagesAsync(2);
        Assert.True(volume.Segment(2).Metrics.CorruptionFound > 0);
    }

    private static async Task<TestBranch> SleeperAsync(TestVolume volume)
    {
        await using var root = await TestBranch.RootAsync(volume);
        return root;
    }

    private static async Task WipeAsync(TestVolume volume, int copy)
    {
        await volume.StopAsync(copy);
        volume.Wipe(copy);
        await volume.StartAsync(copy);
        await volume.UntilSettledAsync();
    }
}
