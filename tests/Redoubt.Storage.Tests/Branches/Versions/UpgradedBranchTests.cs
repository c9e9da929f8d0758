using System.Buffers.Binary;
using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Control.Branches;
using Redoubt.Control.Restores;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Tests.Branches.Catalog;
using Redoubt.Storage.Volumes;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Versions;

/// <summary>Real storage servers hold a root of PostgreSQL 17, and a branch of 18 that imports what pg_upgrade would change.</summary>
[Full]
public sealed class UpgradedBranchTests : IDisposable
{
    private const string Partly = "only partly upgraded";
    private static readonly RelFileLocator Catalog = new(1663, 5, 1259);
    private static readonly PageKey Heap = new(new RelFileLocator(1663, 5, 20000), Fork.Main, 0);
    private static readonly PageKey OldCatalogPage = new(Catalog, Fork.Main, 0), NewCatalogPage = new(Catalog, Fork.Main, 1);
    private static readonly byte[] FirstRecord = TestRecords.ZeroCommitLog(1);
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-upgraded-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Url => $"file://{_folder}/archive";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(1, 2)]
    [InlineData(6, 1)]
    public async Task An_import_outlasts_a_restart_and_nothing_begins_inside_it(int copies, int groups)
    {
        await using var cluster = await StartAsync(copies, groups);
        var (branch, volume) = await BranchAsync(cluster);
        var before = await cluster.SnapshotAsync("before", branch.Volume);
        await using var writer = new UpgradeWriter(volume);
        await writer.OpenAsync();
        await BeginImportAsync(writer);
        ulong inside = writer.End;
        await CatalogVolume.RefusedAsync(Refusal.Horizon, Partly, () => cluster.SnapshotAsync("inside", branch.Volume));

        await writer.ImportAsync(writer.Items.DropFork(default, Fork.SlruXact));
        await cluster.Volume.StopAsync(0);
        await cluster.StartAsync(0);
        await writer.OpenAsync();
        await writer.CommitAsync();
        var half = await writer.BootstrapAsync();
        Assert.Equal(PgVersion.Pg17, ControlState.Decode(half.Control.Span).Version);
        Assert.Contains(half.Files, file => file.Path == "pg_stat/.upgrade");
        Assert.NotEmpty(half.Undecided);

        await EndImportAsync(writer, volume);
        await CatalogVolume.RefusedAsync(Refusal.Horizon, Partly, () => cluster.CreateAsync(cluster.Request("early", branch)));
        await writer.AppendAsync(FirstRecord);
        await writer.CommitAsync();
        var after = await cluster.SnapshotAsync("after", branch.Volume);
        await AssertUpgradedAsync(cluster, volume, writer, after);
        Assert.Equal(5, (await UpgradeWriter.ReadAsync(volume, before, OldCatalogPage))![100]);
        Assert.NotNull(await UpgradeWriter.ReadAsync(volume, before, PageKey.Slru(Fork.SlruXact, 0)));

        var request = cluster.Request("child", branch);
        request.Lsn = inside;
        await CatalogVolume.RefusedAsync(Refusal.Horizon, Partly, () => cluster.CreateAsync(request));
        await writer.AppendAsync(TestRecords.BtreeVacuum(cluster.KeyOf(0)));
        await writer.CommitAsync();
        var child = await cluster.CreateAsync(cluster.Request("child", branch));
        Assert.Equal((18u, 0), (child.PgVersion, await CycleIdAsync(cluster, child)));
        request = cluster.Request("again", branch);
        request.Snapshot = "before";
        Assert.Equal(7, await CycleIdAsync(cluster, await cluster.CreateAsync(request)));
    }

    [Fact]
    public async Task WAL_from_before_the_horizon_is_of_the_parents_version_and_no_record_follows_old_counters()
    {
        await using var cluster = await StartAsync(1, 1);
        await cluster.SnapshotAsync("s");
        await cluster.AppendAsync(TestRecords.CommitDrop(2000, Catalog), 0);
        ulong point = await cluster.AppendAsync(TestRecords.BtreeVacuum(cluster.KeyOf(0)), 0);
        await cluster.WriteAsync(2);
        await cluster.MoveHorizonAsync();
        var branch = await cluster.CreateAsync("new", r => (r.PgVersion, r.Lsn) = (18, point));
        Assert.Equal(7, await CycleIdAsync(cluster, branch));
        Assert.Equal(7, await CycleIdAsync(cluster, await cluster.CreateAsync(cluster.Request("child", branch))));

        var volume = cluster.Volume.Of(branch.Volume);
        await CatalogVolume.RefusedAsync(
            Refusal.Shape, "PostgreSQL 18", async () => await volume.Client(0).OpenEpochAsync(volume.EpochRequest(9)));
        await using var writer = new UpgradeWriter(volume);
        await writer.OpenAsync();
        await writer.AppendAsync(FirstRecord);
        await writer.CommitAsync();
        var ledger = SegmentsOf(cluster, branch)[0].Core.Ledger;
        await Wait.UntilAsync("the refusal", () => ledger.Store.ApplyFailure?.Contains("not upgraded", StringComparison.Ordinal) == true);
        Assert.Equal(point, (await volume.StateAsync(0)).Applied);
    }

    [Fact]
    public async Task A_child_before_the_horizon_applies_all_of_the_import_or_nothing()
    {
        await using var cluster = await StartAsync(1, 2);
        var (branch, volume) = await BranchAsync(cluster);
        await cluster.SnapshotAsync("before", branch.Volume);
        await using var writer = new UpgradeWriter(volume);
        await writer.OpenAsync();
        await BeginImportAsync(writer);
        ulong inside = writer.End;
        await EndImportAsync(writer, volume);
        await writer.AppendAsync(FirstRecord);
        await writer.AppendAsync(TestRecords.BtreeVacuum(cluster.KeyOf(0)));
        ulong after = writer.End;
        await writer.AppendAsync(TestRecords.ZeroCommitLog(2));
        await writer.CommitAsync(horizon: writer.End);
        await Wait.UntilAsync("the horizon to move", () => SegmentsOf(cluster, branch).All(segment =>
        {
            segment.Upkeep();
            return segment.Core.Ledger.Pins.OldestPinnable > after;
        }));

        var early = await cluster.CreateAsync("early", r => (r.ParentVolume, r.Lsn) = (branch.Volume, inside));
        var late = await cluster.CreateAsync("late", r => (r.ParentVolume, r.Lsn) = (branch.Volume, after));
        Assert.Equal((branch.Lsn, 7), (early.Lsn, await CycleIdAsync(cluster, early)));
        Assert.Equal((after, 0), (late.Lsn, await CycleIdAsync(cluster, late)));
        var now = await cluster.SnapshotAsync("now", late.Volume);
        Assert.Null(await UpgradeWriter.ReadAsync(volume.Of(late.Volume), now, OldCatalogPage));
        Assert.Equal(9, (await UpgradeWriter.ReadAsync(volume.Of(late.Volume), now, NewCatalogPage))![100]);
    }

    [Fact]
    public async Task Only_the_upgraded_state_is_archived_and_restored_as_the_new_version()
    {
        await using var cluster = await StartAsync(1, 2, Archived);
        var (branch, volume) = await BranchAsync(cluster, backup: true);
        var before = await cluster.SnapshotAsync("before", branch.Volume);
        var refused = await Assert.ThrowsAsync<Processes.ConfigurationException>(() => RestoreAsync(volume, before));
        Assert.Contains("is from PostgreSQL 17", refused.Message, StringComparison.Ordinal);
        await using var writer = new UpgradeWriter(volume);
        await writer.OpenAsync();
        await BeginImportAsync(writer);
        await writer.ImportAsync(writer.Items.DropFork(default, Fork.SlruXact));
        await EndImportAsync(writer, volume);
        await writer.AppendAsync(FirstRecord);
        await writer.CommitAsync();
        var backup = await FirstBaseAsync(BranchArchive.UrlOf(Url, branch.Name), branch.Volume);
        Assert.Equal((writer.End, 18), (backup.At, backup.PgVersion));

        int heapGroup = new GroupRouter(2).GroupOf(Heap);
        using (var root = cluster.Volume.Server(0).Host.Segments[heapGroup].Store.Acquire())
        {
            root.Store.FreeSpace.RefreshSome(PgVersion.Pg17, 1000, []);
        }

        await using var restored = await RestoreAsync(volume, await cluster.SnapshotAsync("after", branch.Volume));
        await using var next = new UpgradeWriter(restored);
        await next.OpenAsync();
        var first = await FirstBaseAsync(Url, restored.Volume);
        Assert.Equal((18, backup.Pages), (first.PgVersion, first.Pages));
        await AssertUpgradedAsync(
            cluster, restored, next, await restored.Snapshots(0).CreateAsync(new() { Volume = restored.Volume, Name = "now" }));
        using var lease = restored.Server(0).Host.Segments[heapGroup].Store.Acquire();
        Assert.Contains(lease.Store.FreeSpace.Rows([]), row => row.Key.Rel == Heap.Rel);
    }

    /// <summary>Each group has an index page with a record that only the redo of 17 leaves its cycle id.</summary>
    private static async Task<CatalogVolume> StartAsync(int copies, int groups, Func<StorageOptions, StorageOptions>? change = null)
    {
        var cluster = await CatalogVolume.StartAsync(copies, groups, change);
        if (copies == 6)
        {
            await cluster.Volume.ChangeLayoutAsync(PageLayout.TwoShards);
        }

        var router = new GroupRouter(groups);
        byte[] index = TestRecords.Page(7);
        BinaryPrimitives.WriteUInt16LittleEndian(index.AsSpan(14), PageRedo.PageSize - 16);
        BinaryPrimitives.WriteUInt16LittleEndian(index.AsSpan(16), PageRedo.PageSize - 16);
        for (int group = 0; group < groups; group++)
        {
            await cluster.AppendAsync(TestRecords.FullPage(cluster.KeyOf(group), index), group);
            await cluster.AppendAsync(TestRecords.BtreeVacuum(cluster.KeyOf(group)), group);
        }

        await cluster.AppendAsync(TestRecords.ZeroCommitLog(0), 0);
        await cluster.AppendAsync(TestRecords.CreateDatabase(7), 0);
        await cluster.AppendAsync(TestRecords.HeapInsert(Heap, 1, 100), router.GroupOf(Heap));
        await cluster.AppendAsync(TestRecords.FullPage(OldCatalogPage, TestRecords.Page(5)), router.GroupOf(OldCatalogPage));
        return cluster;
    }

    private static async Task<(Branch Branch, TestVolume Volume)> BranchAsync(CatalogVolume cluster, bool backup = false)
    {
        var branch = await cluster.CreateAsync("new", r => (r.PgVersion, r.Backup) = (18, backup));
        return (branch, cluster.Volume.Of(branch.Volume));
    }

    private static List<Segment> SegmentsOf(CatalogVolume cluster, Branch branch) =>
        cluster.Volume.Server(0).Host.Branches.Open.Find(branch.Volume)!.Volume!.Segments;

    private static async Task BeginImportAsync(UpgradeWriter writer)
    {
        await writer.ImportAsync(writer.Items.File("pg_stat/.upgrade", "shipping"u8));
        await writer.ImportAsync(writer.Items.DropFork(Catalog, Fork.Main), writer.AllGroups);
        await writer.ImportAsync(writer.Items.ForkSize(Catalog, Fork.Main, 2), writer.AllGroups);
        await writer.CommitAsync();
    }

    private static async Task EndImportAsync(UpgradeWriter writer, TestVolume volume)
    {
        writer.Items.AddPage(NewCatalogPage, TestRecords.Page(9));
        await writer.ImportAsync(writer.Items.FinishPages(), 1UL << new GroupRouter(volume.Shape.Groups).GroupOf(NewCatalogPage));
        await writer.ImportAsync(writer.Items.DropFile("base/7/PG_VERSION"));
        await writer.ImportAsync(writer.Items.DropDatabase(7, 1663), writer.AllGroups);
        await writer.ImportAsync(writer.Items.Origin(1, 0x5000));
        await writer.ImportCountersAsync(FirstRecord);
        await writer.CommitAsync();
    }

    private static async Task AssertUpgradedAsync(CatalogVolume cluster, TestVolume volume, UpgradeWriter writer, Snapshot snapshot)
    {
        var data = await writer.BootstrapAsync();
        var control = ControlState.Decode(data.Control.Span);
        Assert.Equal((PgVersion.Pg18, writer.End), (control.Version, control.Lsn.Value));
        Assert.Equal("pg_stat/.upgrade", Assert.Single(data.Files).Path);
        Assert.Equal((0, 0, 0x5000UL), (data.Databases.Count, data.Undecided.Count, Assert.Single(data.Origins).RemoteLsn));
        Assert.Null(await UpgradeWriter.ReadAsync(volume, snapshot, OldCatalogPage));
        Assert.Equal(9, (await UpgradeWriter.ReadAsync(volume, snapshot, NewCatalogPage))![100]);
        Assert.Null(await UpgradeWriter.ReadAsync(volume, snapshot, PageKey.Slru(Fork.SlruXact, 0)));
        Assert.NotNull(await UpgradeWriter.ReadAsync(volume, snapshot, PageKey.Slru(Fork.SlruXact, 1)));
        for (int group = 0; group < volume.Shape.Groups; group++)
        {
            Assert.Equal(7, (await UpgradeWriter.ReadAsync(volume, snapshot, cluster.KeyOf(group)))![^1]);
        }
    }

    private static async Task<int> CycleIdAsync(CatalogVolume cluster, Branch branch) => (await UpgradeWriter.ReadAsync(
        cluster.Volume.Of(branch.Volume), await cluster.SnapshotAsync("look", branch.Volume), cluster.KeyOf(0)))![^1];

    /// <summary>Group 0's part, once all groups have theirs.</summary>
    private static async Task<BaseManifest> FirstBaseAsync(string url, string volume)
    {
        using var store = ObjectStores.Open(url);
        var archive = new ArchiveCatalog(store, new ObjectSeal()).Open(volume);
        var bases = await Wait.ForAsync("a base backup", () => new RestorePlanner(archive).CompleteBasesAsync(Token), all => all.Count > 0);
        Assert.Empty((await new ArchiveCheck(archive, (_, _) => { }).RunAsync(Token)).Problems);
        return await archive.ReadBaseAsync(bases[0], 0, Token);
    }

    private StorageOptions Archived(StorageOptions options) =>
        options with { Archive = new ArchiveOptions(Url, null) { Every = TimeSpan.FromMilliseconds(50) } };

    /// <summary>So slowly that the first base backup begins before the pages are there.</summary>
    private Task<TestVolume> RestoreAsync(TestVolume source, Snapshot snapshot)
    {
        string file = Path.Combine(_folder, "restore.json");
        var segments = source.Options(0).Segments.Select(uri => uri.ToString());
        File.WriteAllText(file, RestoreDocument.FromSnapshot(source.Volume, snapshot.Id, snapshot.Name, segments, null, 0).ToJson());
        return TestVolume.StartAsync(
            1,
            source.Shape.Groups,
            o => Archived(o) with { PgVersion = PgVersion.Pg18, RestoreFile = file, RebuildBytesPerSecond = 16 << 10 });
    }
}
