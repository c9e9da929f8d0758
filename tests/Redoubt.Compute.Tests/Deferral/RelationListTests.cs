using Redoubt.Compute.Cache;
using Redoubt.Compute.Postgres;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Deferral;

public sealed class RelationListTests : IDisposable
{
    private static readonly OsAccount Me = new(Environment.UserName, 0, 0, MustChange: false);

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-lists-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_bootstrap_creates_only_forks_of_several_segments_and_the_agent_creates_another_once()
    {
        using var map = PageMap.Create(Path.Combine(_folder, "pgshim.map"), cacheBytes: 0, Me);
        var directory = new DataDirectory(Path.Combine(_folder, "pgdata"), PgVersion.Pg17, Me) { Map = map };
        var forks = ForkSizes.Of([MainFork(1, 3), MainFork(2, RelPath.SegmentBlocks), MainFork(3, RelPath.SegmentBlocks + 1)]);
        directory.Recreate();
        directory.Write(new BootstrapData { Forks = forks }, new Dictionary<RelFileLocator, byte[]>());
        string database = Path.Combine(directory.Root, "base/5"), file = Path.Combine(database, "1");
        Assert.Equal(["3", "3.1"], Directory.GetFiles(database).Select(Path.GetFileName).Order());

        File.WriteAllBytes(Path.Combine(_folder, "locks"), new byte[64]);
        using var locks = new FileLocks(Path.Combine(_folder, "locks"));
        using var deferred = new DeferredFiles(directory.Root, PgVersion.Pg17, Me, locks, map);
        deferred.Settle(Rel(1), Fork.Main);
        Assert.Equal(3 * PageRedo.PageSize, new FileInfo(file).Length);
        Assert.Equal(3 * PageRedo.PageSize, map.Look(FileId.Of("base/5/1"), MapEntry.OfFile).Length);
        File.Delete(file);
        deferred.Settle(Rel(1), Fork.Main);
        Assert.False(File.Exists(file));
        Assert.Equal([Rel(2)], new[] { Rel(1), Rel(2), Rel(3) }.Where(deferred.Snapshot()));
    }

    [Fact]
    public void A_fork_has_the_largest_size_that_any_group_knows()
    {
        var one = ForkSizes.Of([MainFork(uint.MaxValue, 1), MainFork(2, 9), MainFork(3, 1)]);
        var other = ForkSizes.Of([MainFork(1, 0), MainFork(2, 4), MainFork(3, 5)]);
        PackedFork[] expected = [MainFork(1, 0), MainFork(2, 9), MainFork(3, 5), MainFork(uint.MaxValue, 1)];
        Assert.Equal(expected, one.Union(other).All.ToArray());
        Assert.Equal(expected, other.Union(one).All.ToArray());
        Assert.Throws<InvalidDataException>(() => new ForkSizes((byte[])[.. one.Bytes, .. other.Bytes]));
    }

    [Fact]
    public void The_next_run_learns_of_created_copied_and_dropped_relations()
    {
        var known = new KnownRelations(ForkSizes.Of([MainFork(1), MainFork(2), MainFork(3), new PackedFork(Rel(3), Fork.Init, 0)]));
        known.Forget(known.FindMissing(rel => rel != Rel(2)), (_, _) => false);
        known.SetLogged(Rel(4), default);
        known.SetUnlogged(Rel(5), default);
        Assert.Equal([1u, 4u], new uint[] { 1, 2, 3, 4, 5 }.Where(number => known.IsLogged(Rel(number), out _)));

        known.CopyDatabase(new DatabaseId(RelPath.DefaultSpace, 6), Rel(1).Database, default);
        known.DropDatabase(Rel(1).Database);
        Assert.Equal(
            ["5/3 Init", "5/5 Init", "6/1 Main", "6/3 Init", "6/4 Main", "6/5 Init"],
            known.ToList().All.ToArray().Select(f => $"{f.Rel.DbOid}/{f.Rel.RelNumber} {f.Fork}"));
    }

    private static RelFileLocator Rel(uint number) => new(RelPath.DefaultSpace, 5, number);

    private static PackedFork MainFork(uint number, uint blocks = 0) => new(Rel(number), Fork.Main, blocks);
}
