using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Control.Restores;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Tests.Branches.Catalog;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Archiving;

/// <summary>The first objects in the archive of a volume that is made from another one.</summary>
[Full]
public sealed class RestoredArchiveTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-restored-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Url => $"file://{_folder}/archive";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task The_lineage_says_when_its_writer_was_started_after_the_volumes_first_epoch(bool isLate, bool losesDisk)
    {
        string before = Guid.NewGuid().ToString("D");
        var identity = new ArchiveIdentity("shop", new VolumeFork(before, before, "0/2000000", null));
        StorageOptions Archived(StorageOptions options) => options with { Archive = new ArchiveOptions(Url) { Identity = identity } };
        await using var volume = await TestVolume.StartAsync(3, change: o => isLate ? o : Archived(o));
        if (isLate)
        {
            await Task.WhenAll(Enumerable.Range(0, 3).Select(i => volume.Client(i).OpenEpochAsync(volume.EpochRequest(1)).ResponseAsync));
            await volume.StopAsync(0);
            if (losesDisk)
            {
                volume.Wipe(0);
            }

            volume.Change = Archived;
            await volume.StartAsync(0);
        }

        using var store = ObjectStores.Open(Url);
        var archive = new ArchiveCatalog(store, new ObjectSeal()).Open(volume.Volume);
        var record = await Wait.ForAsync("the lineage", () => VolumeRecord.ReadAsync(archive, Token), found => found is not null);
        Assert.Equal(isLate, record!.MayHaveBegunEarlier);
    }

    [Fact]
    public async Task The_first_base_backup_has_each_page_once_when_it_follows_a_hydration_through_several_files()
    {
        const int Pages = 300;
        await using var source = await CatalogVolume.StartAsync(1);
        for (uint block = 0; block < Pages; block++)
        {
            var key = new PageKey(new RelFileLocator(1663, 5, 20000 + (block / 200)), Fork.Main, block % 200);
            await source.AppendAsync(TestRecords.FullPage(key, TestRecords.Page(7)), 0);
        }

        var snapshot = await source.SnapshotAsync("s");
        string file = Path.Combine(_folder, "restore.json");
        var segments = source.Volume.Options(0).Segments.Select(uri => uri.ToString());
        var document = RestoreDocument.FromSnapshot(source.Root, snapshot.Id, snapshot.Name, segments, null, 0);
        await File.WriteAllTextAsync(file, document.ToJson(), Token);

        // Every chunk of 128 pages takes a second, and becomes a file.
        await using var restored = await TestVolume.StartAsync(1, change: o => o with
        {
            Archive = new ArchiveOptions(Url) { Every = TimeSpan.FromMilliseconds(50) },
            RestoreFile = file,
            RebuildBytesPerSecond = 1 << 20,
            HydrationFileBytes = 1,
        });
        await using var writer = new TestWriter(restored, 1);
        await writer.OpenAsync([0], above: snapshot.Lsn, groupEnd: snapshot.Lsn);

        using var store = ObjectStores.Open(Url);
        var archive = new ArchiveCatalog(store, new ObjectSeal()).Open(restored.Volume);
        var bases = await Wait.ForAsync("a base backup", () => new RestorePlanner(archive).CompleteBasesAsync(Token), all => all.Count > 0);
        Assert.Equal(Pages + 1, (await archive.ReadBaseAsync(bases[0], 0, Token)).Pages);
        Assert.Empty((await new ArchiveCheck(archive, (_, _) => { }).RunAsync(Token)).Problems);
    }
}
