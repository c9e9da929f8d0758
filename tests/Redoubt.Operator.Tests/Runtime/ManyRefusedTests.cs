using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>Ten clusters (with <c>--soak</c> a hundred) whose pods are all refused, over half an hour of the operator's time: what the API server has of it.</summary>
[Full]
public sealed class ManyRefusedTests
{
    private static readonly int Clusters = Tier.IsSoak ? 100 : 10;
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task Many_clusters_that_are_refused_make_less_than_two_writes_a_minute_each_and_one_event()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        harness.Time = time;
        var requests = new ConcurrentQueue<(string Method, string Path)>();
        harness.Server.Requested += (method, path) => requests.Enqueue((method, path));
        harness.Create("{apiVersion: v1, kind: ResourceQuota, metadata: {name: q, namespace: default}, spec: {hard: {pods: '0'}}}");
        for (var i = 0; i < Clusters; i++)
        {
            harness.Apply("{storage: {copies: 1}}", $"c{i}");
        }

        // The clock must not run ahead of the operator's start, which takes real time.
        harness.StartOperator();
        await harness.UntilAsync(() => Enumerable.Range(0, Clusters).All(i => harness.Cluster($"c{i}")?.Status?.Phase is not null), () => "every cluster has a status");
        await PassAsync(TimeSpan.FromMinutes(10));
        Assert.All(Enumerable.Range(0, Clusters), i => Assert.Equal("Waiting: quota", harness.Cluster($"c{i}")?.Status?.Phase));

        requests.Clear();
        const int Minutes = 20;
        await PassAsync(TimeSpan.FromMinutes(Minutes));
        var writes = requests.Where(r => r.Method != "GET").GroupBy(r => (r.Method, Kind: r.Path.Split('/').SkipWhile(p => p != "default").ElementAtOrDefault(1))).ToDictionary(g => g.Key, g => g.Count());
        var all = writes.Values.Sum();
        Assert.True(all < 2 * Minutes * Clusters, $"{all} writes: {string.Join(", ", writes)}");

        // It does go on trying, or the quota could be raised and nothing would come of it.
        Assert.True(writes[("POST", "pods")] >= Minutes / 3 * Clusters, $"{all} writes: {string.Join(", ", writes)}");
        Assert.Empty(harness.Registry.List(BuiltInTypes.Pods, "default"));
        var events = harness.Events();
        Assert.Equal(Clusters, events.Count(e => e.Text("reason") == "QuotaExceeded"));
        Assert.Equal(Clusters, events.Count);

        async Task PassAsync(TimeSpan span)
        {
            for (var passed = TimeSpan.Zero; passed < span; passed += Step)
            {
                time.Advance(Step);

                // Every cluster is looked at again when a node changes: that alone must make no request.
                await harness.ReplanAsync(Clusters);
            }
        }
    }
}
