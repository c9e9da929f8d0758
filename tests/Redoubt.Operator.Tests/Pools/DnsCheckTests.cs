using System.Net;
using System.Net.Sockets;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Plans;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Pools;

/// <summary>No copy enters a pool unless DNS would lead to it.</summary>
public sealed class DnsCheckTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_name_is_published_and_looked_up(bool readsSlices)
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, nodes: 0);
        harness.Apply("{storage: {pool: shared}}");
        var cluster = harness.Cluster()!;
        using var client = harness.Client();
        using var stop = new CancellationTokenSource();
        var check = new DnsCheck(new KubeApi(client), LookUp, harness.Clock, stop.Token);
        bool hasEnded = false;
        check.Changed += _ => hasEnded = true;

        Assert.Null(check.Resolves(cluster));
        await harness.UntilAsync(HasEnded, () => "the check ends");
        Assert.DoesNotContain(harness.Registry.List(ResourceType.EndpointSlices, "default"), slice => slice.Name() != "kubernetes");
        Assert.Equal(readsSlices, check.Resolves(cluster));
        await stop.CancelAsync();

        bool HasEnded()
        {
            harness.SkipPause();
            return hasEnded;
        }

        Task<IPAddress[]> LookUp(string host, CancellationToken cancel)
        {
            IPAddress[] found =
            [
                .. from slice in harness.Registry.List(ResourceType.EndpointSlices, "default")
                   let service = slice.Text("metadata", "labels", "kubernetes.io/service-name")
                   from endpoint in slice.Objects("endpoints")
                   where readsSlices && host == $"{endpoint.Text("hostname")}.{service}.default.svc"
                   select IPAddress.Parse(endpoint.Strings("addresses").Single()),
            ];
            return found is [] ? Task.FromException<IPAddress[]>(new SocketException()) : Task.FromResult(found);
        }
    }

    [Theory]
    [InlineData("create-minimal", null, ConditionTypes.Reconciling)]
    [InlineData("create-minimal", false, ConditionTypes.Stalled)]
    [InlineData("ready", null, ConditionTypes.Reconciling)]
    [InlineData("ready", false, ConditionTypes.Stalled)]
    public void A_cluster_gets_no_claim_in_a_pool_until_the_name_resolves(string name, bool? resolves, string condition)
    {
        var seen = Observations.Of(name);
        var pool = new StoragePool { Metadata = new() { Name = "shared", NamespaceProperty = "default" }, Spec = new() { Nodes = 6 } };
        pool.Status = new() { Nodes = [], Zones = ["a", "b", "c"] };
        seen.Cluster.Spec.Storage.Pool = "shared";

        var plan = ClusterPlanner.Plan(seen with { Pools = [pool], ResolvesPooledCopies = resolves });

        Assert.DoesNotContain(plan.Steps, step => step is PlanStep.Create { Object: PooledClaim });
        Assert.Contains("DNS server", plan.Status!.Conditions!.Single(c => c.Type == condition).Message, StringComparison.Ordinal);
        Assert.DoesNotContain("DNS", ClusterPlanner.Plan(seen with { Pools = [pool] }).Status!.Message, StringComparison.Ordinal);
    }
}
