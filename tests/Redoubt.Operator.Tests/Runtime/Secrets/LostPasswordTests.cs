using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime.Secrets;

/// <summary>A plan may run at any moment, and makes a new password if it finds neither the Secret nor what that held.</summary>
[Full]
public sealed class LostPasswordTests
{
    [Fact]
    public async Task A_password_is_remembered_before_the_cache_lacks_its_Secret()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, nodes: 0);
        harness.Apply("{}");
        harness.Create("""
            apiVersion: v1
            kind: Secret
            metadata: {name: demo-app, labels: {app.kubernetes.io/managed-by: redoubt-operator, redoubt.dev/cluster: demo}}
            stringData: {password: old}
            """);
        using var client = harness.Client();
        var caches = new ObjectCaches(new KubeApi(client), null, null, NullLogger.Instance, harness.Metrics);
        var found = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);

        // Ahead of the operator's own handlers, as a plan on another thread may be.
        caches.Secrets.Changed += (_, now) =>
        {
            if (now is null)
            {
                found.SetResult(caches.LostPasswords(new ObjectKey("default", "demo")).GetValueOrDefault("demo-app"));
            }
        };
        caches.OnChange(_ => { });
        using var stop = new CancellationTokenSource();
        var running = Task.WhenAll(caches.Clusters.RunAsync(stop.Token), caches.Secrets.RunAsync(stop.Token));
        try
        {
            await Wait.ForAsync("the caches", Task.WhenAll(caches.Clusters.Synced, caches.Secrets.Synced));
            harness.Registry.Delete(BuiltInTypes.Secrets, "default", "demo-app", new DeleteOptions());
            Assert.Equal("old", await Wait.ForAsync("the cache to lack the Secret", found.Task));
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }
    }
}
