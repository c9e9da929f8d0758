using Redoubt.Control.Origins;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Tests;

public sealed class VolumeOriginTests
{
    [Fact]
    public void Bootstrap_gives_the_origin_of_the_first_volume()
    {
        var (restore, follow) = (new RestoreSpec(), new RestoreSpec { Follow = true });
        Assert.IsType<VolumeOrigin.New>(Of(new BootstrapSpec(), null));
        Assert.Equal(new VolumeOrigin.Archive(restore), Of(new BootstrapSpec { Restore = restore }, null));
        Assert.Equal(new VolumeOrigin.Following(follow), Of(new BootstrapSpec { Restore = follow }, new RestoreStatus { Follows = false }));
        Assert.Equal(
            new VolumeOrigin.Snapshot("nightly", "orders"),
            Of(new BootstrapSpec { Snapshot = new SnapshotSourceSpec { Name = "nightly" } }, new RestoreStatus { Cluster = "orders" }));
    }

    [Fact]
    public void In_place_restore_replaces_the_origin()
    {
        var bootstrap = new BootstrapSpec { Restore = new RestoreSpec { Follow = true } };
        var store = new ObjectStoreSpec { Url = "s3://own" };
        Assert.Equal(
            new VolumeOrigin.Snapshot("undo", "demo", IsInPlace: true),
            Of(bootstrap, new RestoreStatus { Id = "undo", Cluster = "demo" }, generation: 2));
        var origin = Of(bootstrap, new RestoreStatus { Id = "undo", ObjectStore = store }, generation: 2);
        Assert.Same(store, Assert.IsType<VolumeOrigin.Archive>(origin).Store);
    }

    private static VolumeOrigin Of(BootstrapSpec bootstrap, RestoreStatus? restore, int? generation = null) => VolumeOrigin.Of(
        new DatabaseCluster
        {
            Spec = new DatabaseClusterSpec { Bootstrap = bootstrap },
            Status = new DatabaseClusterStatus { Restore = restore, StorageGeneration = generation },
        });
}
