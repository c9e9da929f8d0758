using k8s.Models;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime;

public sealed class ClusterSeriesTests
{
    private static readonly ObjectKey Shop = new("a", "shop");

    private readonly OperatorMetrics _metrics = new(Prometheus.Metrics.NewCustomRegistry());

    [Fact]
    public void Kept_volumes_former_primaries_and_missing_pods_have_their_roles()
    {
        var status = new DatabaseClusterStatus
        {
            StorageGeneration = 2,
            Primary = "shop-compute-2",
            Segments = [new() { Name = "shop-storage-v2-0" }],
        };
        (string Name, string Role)[] pods =
            [("shop-compute-1", Names.Compute), ("shop-compute-2", Names.Replica), ("shop-storage-0", Names.Storage), ("u", Names.Upgrade)];
        ClusterSeries.Publish(
            _metrics, Shop, status,
            pods.Select(p => new V1Pod { Metadata = new() { Name = p.Name, Labels = Names.Labels("shop", p.Role) } }));
        Assert.Equal(
            [
                "a shop shop-compute-1 former-primary 1", "a shop shop-compute-2 primary 1",
                "a shop shop-storage-0 kept 1", "a shop shop-storage-v2-0 storage 1",
            ],
            Series(_metrics.Pods));
    }

    [Fact]
    public void A_series_ends_with_its_condition_its_cluster_or_the_leadership()
    {
        var orphans = new DatabaseClusterStatus { Primary = "p", Conditions = [new() { Type = "Orphans", Status = "True" }] };
        ClusterSeries.Publish(_metrics, Shop, orphans, []);
        ClusterSeries.Publish(_metrics, new ObjectKey("b", "shop"), orphans, []);
        V1Condition[] later = [new() { Type = "Ready", Status = "False" }, new() { Type = "HistoryWindow", Status = "Unknown" }];
        ClusterSeries.Publish(_metrics, Shop, new() { Conditions = later }, []);
        Assert.Equal(["a shop Ready 0", "b shop Orphans 1"], Series(_metrics.Conditions));

        ClusterGauge[] all = [_metrics.Conditions, _metrics.Pods, _metrics.ReadOnly];
        ClusterSeries.Publish(_metrics, Shop, status: null, []);
        Assert.Equal(["b shop Orphans 1", "b shop p primary 1", "b shop 0"], all.SelectMany(Series));
        _metrics.ForgetClusters();
        Assert.Empty(all.SelectMany(Series));
    }

    [Theory]
    [InlineData("Import", ImportPhases.Following, 1)]
    [InlineData("Import", ImportPhases.Complete, 0)]
    [InlineData("Export", ImportPhases.Following, 0)]
    [InlineData("Export", ImportPhases.Complete, 1)]
    public void The_side_of_a_migration_that_takes_no_writes_is_read_only(string direction, string phase, int expected)
    {
        ClusterSeries.Publish(_metrics, Shop, new() { Import = new() { Direction = direction, Phase = phase } }, []);
        Assert.Equal($"a shop {expected}", Assert.Single(Series(_metrics.ReadOnly)));
    }

    private static IEnumerable<string> Series(ClusterGauge of) => of.Gauge.GetAllLabelValues()
        .Select(labels => $"{string.Join(' ', labels)} {of.Gauge.WithLabels(labels).Value}").Order(StringComparer.Ordinal);
}
