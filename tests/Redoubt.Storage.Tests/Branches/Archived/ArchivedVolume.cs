using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Tests.Branches.Catalog;
using Redoubt.Storage.Volumes;

namespace Redoubt.Storage.Tests.Branches.Archived;

/// <summary>Storage servers without a history window, and their archive in a folder.</summary>
internal sealed class ArchivedVolume : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;

    public CatalogVolume Cluster { get; private set; } = null!;

    /// <summary>Of the copying of pages, from a server's next start on; 0: no limit.</summary>
    public long BytesPerSecond { get; set; }

    /// <summary>From a server's next start on, without a grace period; zero: everything is kept.</summary>
    public TimeSpan Retention { get; set; }

    public VolumeArchive Archive => new(new FolderStore(_folder), new ObjectSeal(), Cluster.Root);

    public static async Task<ArchivedVolume> StartAsync(int copies, int groups = 1, long bytesPerSecond = 0)
    {
        var made = new ArchivedVolume { BytesPerSecond = bytesPerSecond };
        var archive = new ArchiveOptions($"file://{made._folder}") { Every = TimeSpan.FromMilliseconds(50) };
        made.Cluster = await CatalogVolume.StartAsync(copies, groups, options => options with
        {
            Archive = archive with { Retention = made.Retention, RetirementGrace = TimeSpan.Zero },
            LogRetentionBytes = 1 << 18,
            LogFileBytes = 1 << 18,
            RestoreBytesPerSecond = made.BytesPerSecond,
        });
        await made.UntilArchivedAsync();
        return made;
    }

    public string[] Files(string folder) => Path.Combine(_folder, Cluster.Root, folder) is var path && Directory.Exists(path)
        ? [.. Directory.GetFiles(path, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)]
        : [];

    /// <summary>Has a base backup written at the end of the WAL, whose LSN is the result.</summary>
    public async Task<ulong> BaseAsync()
    {
        ulong at = (await Cluster.SnapshotAsync($"archive-test-{Cluster.End:x}", neededBy: BaseArchiver.NeededBy)).Lsn;
        await Wait.ForAsync("the base backup", () => new RestorePlanner(Archive).CompleteBasesAsync(default), all => all.Contains(at));
        await UntilArchivedAsync();
        return at;
    }

    /// <summary>Afterwards only the archive has the page versions so far.</summary>
    public async Task ForgetAsync()
    {
        await Cluster.WriteAsync(99);
        await UntilArchivedAsync();
        await Cluster.MoveHorizonAsync();
    }

    public Task UntilArchivedAsync() => CatalogVolume.Until(
        () => Cluster.Up.SelectMany(copy => Cluster.Volume.Server(copy).Host.Segments).ToList() is var all
            && all.Count(s => s.Archive!.State is { Health.Window: { } window } && window.To == Cluster.End) >= Cluster.Volume.Shape.Groups
            && !all.Exists(s => s.Core.Ledger.Pins.All.Any(pin => pin.IsInForce() && pin.NeededBy == BaseArchiver.NeededBy)),
        "all is archived");

    public Task<Branch> TemporaryAsync(ulong lsn) =>
        Cluster.CreateAsync("", r => (r.Lsn, r.Owner, r.Name) = (lsn, TemporaryBranch.Owner, TemporaryBranch.NameOf(r.Volume)));

    /// <summary>Null while the branch is closed. It opens none.</summary>
    public VolumeHost? HostOf(Branch branch, int copy = 0) => Cluster.Volume.Server(copy).Host.Branches.Open.Find(branch.Volume)?.Volume;

    public Task UntilCopiedAsync(Branch branch) => Task.WhenAll(Cluster.Up.Select(copy => TestVolume.Until(
        async () =>
        {
            try
            {
                using var lease = await Cluster.Volume.Server(copy).Host.UseAsync(branch.Volume, VolumeUse.Maintenance, default);
                return lease.Volume.Segments.TrueForAll(s => s.State() is { Hydrating: false, Joined: true, Applied: > 0 });
            }
            catch (SegmentNotReadyException)
            {
                return false;
            }
        },
        $"copy {copy} has the branch's pages")));

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
