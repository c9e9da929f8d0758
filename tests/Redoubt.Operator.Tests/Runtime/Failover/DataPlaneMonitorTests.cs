using System.Collections.Concurrent;
using System.Net;
using k8s.Models;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>How the operator polls pods, some of which never answer.</summary>
public sealed class DataPlaneMonitorTests
{
    private const int Lost = 200;
    private static readonly ObjectKey Cluster = new("default", "demo");

    [Fact]
    public async Task The_pods_of_a_lost_node_are_asked_side_by_side_and_are_silent_but_not_slow()
    {
        var cancel = TestContext.Current.CancellationToken;
        using var pods = new Pods();
        using var http = new HttpClient(pods);
        using var monitor = new DataPlaneMonitor(http, TimeProvider.System);
        monitor.Track(Cluster, Enumerable.Range(0, Lost + 1).Select(Pod), busy: false);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var running = monitor.RunAsync(stop.Token);

        // None of the requests ends before all have begun, so a limit on open ones would never let this pass.
        await Wait.ForAsync("a request to every pod", pods.AllAsked.Task);
        await Wait.UntilAsync("a report of every pod", AllReported, () => monitor.Reports(Cluster).Count);

        var reports = monitor.Reports(Cluster);
        Assert.Equal(Lost, reports.Values.Count(r => r is { IsReachable: false, Storage: null }));
        Assert.NotNull(reports["pod-0"].Storage);
        Assert.DoesNotContain("lost", monitor.SlowStorage().Keys);
        await stop.CancelAsync();
        await running;

        // On a busy machine the first question to the pod that is well may time out too.
        bool AllReported() => monitor.Reports(Cluster) is { Count: > Lost } all && all["pod-0"].Storage is not null;
    }

    private static V1Pod Pod(int number) => new()
    {
        Metadata = new V1ObjectMeta
        {
            Name = $"pod-{number}",
            NamespaceProperty = Cluster.Namespace,
            Uid = $"uid-{number}",
            Labels = Names.Labels(Cluster.Name, Names.Storage),
        },
        Spec = new V1PodSpec { NodeName = number == 0 ? "well" : "lost" },
        Status = new V1PodStatus { Phase = "Running", PodIP = $"127.9.0.{number}" },
    };

    private sealed class Pods : HttpMessageHandler
    {
        private readonly ConcurrentDictionary<string, bool> _asked = new();

        public TaskCompletionSource AllAsked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            _asked[request.RequestUri!.Host] = true;
            if (_asked.Count > Lost)
            {
                AllAsked.TrySetResult();
            }

            if (request.RequestUri.Host == "127.9.0.0")
            {
                return new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent("""{"state":"ready"}""") };
            }

            await AllAsked.Task;
            throw new HttpRequestException("No answer.");
        }
    }
}
