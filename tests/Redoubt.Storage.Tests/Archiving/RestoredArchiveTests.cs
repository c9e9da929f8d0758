using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Control.Restores;
using Redoubt.Storage.Archiving;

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
}
