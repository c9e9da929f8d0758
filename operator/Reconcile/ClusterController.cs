using Microsoft.Extensions.Logging;
using Redoubt.Operator.Reconcile.Adoption;
using Redoubt.Operator.Reconcile.Branches;
using Redoubt.Operator.Reconcile.Dependents;
using Redoubt.Operator.Reconcile.Pools;
using Redoubt.Operator.Reconcile.Snapshots;
using Redoubt.Operator.Reconcile.Streams;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>The control loop: informers and the monitor put clusters into the queue, workers take them out.</summary>
/// <param name="options">Configuration.</param>
/// <param name="api">The API server.</param>
/// <param name="metrics">Metrics.</param>
/// <param name="time">The clock.</param>
/// <param name="logs">Logs.</param>
/// <param name="pods">How requests reach pods; null: over the network.</param>
/// <param name="branchStorage">How calls about branches reach storage; null: over the network.</param>
/// <param name="snapshotStorage">The same for snapshots.</param>
public sealed class ClusterController(
    OperatorOptions options, KubeApi api, OperatorMetrics metrics, TimeProvider time, ILoggerFactory logs, HttpMessageHandler? pods = null,
    IBranchStorage? branchStorage = null, ISnapshotStorage? snapshotStorage = null, DnsLookup? lookUp = null)
{
    private const int Workers = 4;
    private readonly ILogger log = logs.CreateLogger("Redoubt.Operator");
    private readonly Repeats repeats = new(time);
    private readonly WorkQueue<ObjectKey> queue = new(time, TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(5));

    /// <summary>Whether the caches are filled and workers run.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>Whether it runs and no cluster is due or being reconciled.</summary>
    public bool IsIdle => IsRunning && queue.IsIdle;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        using var handler = new SocketsHttpHandler { ConnectTimeout = TimeSpan.FromSeconds(1), PooledConnectionLifetime = TimeSpan.FromMinutes(2), UseProxy = false };
        using var http = new HttpClient(pods ?? handler, disposeHandler: false);
        using var monitor = new DataPlaneMonitor(http, time);
        var gateways = new GatewayWatcher(http, time, stop.Token);
        var caches = new ObjectCaches(api, options.WatchNamespace, options.ClusterSelector, log, metrics);
        var expectations = new Expectations(TimeProvider.System); // watches lag in real time, whichever clock the plans go by
        var refusals = new Refusals(time);
        var events = new EventRecorder(api, options.Identity, time, repeats, log);
        var orders = new AgentOrders(http, caches, monitor, repeats, log);
        var storage = branchStorage ?? new ClusterStorage(caches);
        var upgrades = new UpgradeCalls(storage, time, stop.Token);
        var dns = new DnsCheck(api, lookUp, time, stop.Token);
        var userSecrets = new Secrets.UserSecrets(api, log, stop.Token);
        var rollouts = new Rollouts.RolloutTurns(options, caches, time);
        var reconciler = new ClusterReconciler(
            options, caches, new PlanExecutor(api, caches, expectations, refusals, orders, time, log), refusals, new StatusWriter(api, time),
            events, monitor, gateways, upgrades, expectations, new RecordKeeper(api, expectations, time, log), dns, userSecrets, rollouts, metrics, time, log);
        caches.OnChange(queue.Add);
        rollouts.OnFreeTurn(queue.Add);
        monitor.Changed += queue.Add;
        gateways.Changed += queue.Add;
        upgrades.Changed += queue.Add;
        dns.Changed += queue.Add;
        userSecrets.Changed += queue.Add;

        var definitions = Definitions.KeepAsync(api, log, stop.Token);
        var tasks = caches.All.Concat([caches.Volumes, caches.Namespaces, caches.Quotas, caches.Pools, caches.PoolClaims, caches.EndpointSlices]).Select(i => i.RunAsync(stop.Token)).ToList();
        try
        {
            await Task.WhenAll([.. caches.All.Select(i => i.Synced), caches.Namespaces.Answered, caches.Quotas.Answered, caches.Pools.Answered, caches.PoolClaims.Answered]).WaitAsync(cancel);
            Log.CachesFilled(log);
            IsRunning = true;
            tasks.Add(new MembershipController(options, api, caches, monitor, events, time, log).RunAsync(stop.Token));
            var services = new OperatorServices(options, api, caches, http, monitor, events, metrics, time, log);
            tasks.Add(BranchController.RunAsync(services, storage, stop.Token));
            tasks.Add(new StreamController(services, orders).RunAsync(stop.Token));
            var pools = new PoolObserver(options, api, caches, monitor, time);
            tasks.Add(new PoolController(api, caches, pools, rollouts, orders, events, metrics.Pools, time, log).RunAsync(stop.Token));
            tasks.Add(monitor.RunAsync(stop.Token));
            tasks.Add(events.RunAsync(stop.Token));
            var snapshots = snapshotStorage ?? new ClusterStorage(caches);
            tasks.Add(new SnapshotController(options, api, caches, snapshots, events, metrics, time, log).RunAsync(stop.Token));
            tasks.Add(new VerifyController(options, api, caches, events, metrics.Verify, time, log).RunAsync(stop.Token));
            tasks.AddRange(Enumerable.Range(0, Workers).Select(_ => WorkAsync(reconciler, caches, stop.Token)));

            // None of them ends before it is told to; one that does has failed, and the process must not go on half alive.
            await await Task.WhenAny(tasks);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // Ordered.
        }
        finally
        {
            IsRunning = false;
            await stop.CancelAsync();
            try
            {
                await Task.WhenAll([definitions, .. tasks]);
            }
            finally
            {
                metrics.ForgetClusters();
            }
        }
    }

    private async Task WorkAsync(ClusterReconciler reconciler, ObjectCaches caches, CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            ObjectKey key;
            try
            {
                key = await queue.TakeAsync(cancel);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            try
            {
                metrics.QueueLength.Set(queue.Count);
                metrics.Clusters.Set(caches.Clusters.All.Count());
                using var timer = Prometheus.TimerExtensions.NewTimer(metrics.ReconcileSeconds);
                var again = await reconciler.ReconcileAsync(key, cancel);
                metrics.Reconciles.WithLabels("ok").Inc();
                queue.Forget(key);
                repeats.Forget(key.ToString());
                if (again is { } delay)
                {
                    queue.AddAfter(key, delay);
                }
            }
            catch (OperationCanceledException) when (cancel.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                metrics.Reconciles.WithLabels("error").Inc();
                queue.AddRateLimited(key);
                if (repeats.IsWorthSaying(key.ToString(), e.Message, out var times))
                {
                    if (e is KubeApiException or HttpRequestException or IOException)
                    {
                        Log.ReconcileFailed(log, key.ToString(), e.Message, times);
                    }
                    else
                    {
                        Log.Unexpected(log, e, key.ToString());
                    }
                }
            }
            finally
            {
                queue.Done(key);
            }
        }
    }
}
