using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Up;

namespace Redoubt.Cli.Tests;

/// <summary>The files of a pool and of a cluster in it, and what <c>up</c> may change of them.</summary>
public sealed class StoredPoolTests
{
    private static readonly string Releases = Path.Combine(RepositoryLayout.Root, "tests", "releases");
    private static readonly ClusterPaths Cluster = new(Path.Combine(Releases, "cluster-format-4"));

    private readonly ClusterSpec _spec = ClusterSpec.Load(Cluster.Spec)!;

    [Fact]
    public void A_cluster_finds_its_tenant_and_its_node()
    {
        var (folder, claim) = Assert.Single(TenantClaims.All(Cluster));

        Assert.Equal((true, 1L << 30), (_spec.IsPooled, _spec.StorageSizeBytes));
        Assert.Equal((_spec.Volume, _spec.Placements![Cluster.NameOf(folder)]), (claim.Volume, claim.Placement));
        var node = new PoolPaths(Path.Combine(Releases, "pool-format-1")).Load().Node(claim.Placement.Node);
        Assert.Equal(ClusterDefinition.ZoneOf(_spec.FirstZone), node.Zone);
    }

    [Fact]
    public void A_new_cluster_in_a_pool_of_three_nodes_gets_three_copies_unless_it_says_otherwise()
    {
        var up = new UpRequest("shop") { StoragePool = Path.Combine(Releases, "pool-format-1") };
        Assert.Equal(3, DesiredSpec.Of(null, up).Copies);
        Assert.Equal(1, DesiredSpec.Of(null, up with { Copies = 1 }).Copies);
        Assert.Equal(6, DesiredSpec.Of(DesiredSpec.Of(null, new UpRequest("shop")), up).Copies);
    }

    [Fact]
    public void Up_keeps_pool_and_size_and_refuses_what_a_pool_cannot_do()
    {
        var up = new UpRequest(_spec.Name);
        Assert.Equal(_spec, DesiredPool.In(_spec, _spec, up));
        Refused("TLS", _spec, up with { Tls = false });
        Refused("only copy", _spec, up with { StoragePool = "none" });
        Refused("at least 256MiB", _spec, up with { StorageSizeBytes = 1 << 20 });
        Refused("add --storage-pool", null, up with { StorageSizeBytes = 1 << 30 });
        Refused("not a valid pool name", null, up with { StoragePool = "" });
        Refused("REDOUBT_PAGE_CACHE_MB", _spec with { Settings = new Dictionary<string, int> { ["REDOUBT_PAGE_CACHE_MB"] = 8 } }, up);

        static void Refused(string words, ClusterSpec? existing, UpRequest request) =>
            Assert.Contains(words, Assert.Throws<CliException>(() => DesiredSpec.Of(existing, request)).Message);
    }
}
