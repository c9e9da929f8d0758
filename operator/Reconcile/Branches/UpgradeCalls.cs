using System.Collections.Concurrent;
using Grpc.Core;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>
/// Makes the calls of major upgrades, one at a time for a cluster, and keeps their results. They run beside the cluster's plans, so slow
/// storage delays neither a failover nor the deadline of a pause.
/// </summary>
public sealed class UpgradeCalls(IBranchStorage storage, TimeProvider time, CancellationToken stop)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ObjectKey, ConcurrentDictionary<string, CallResult>> _results = new();
    private readonly ConcurrentDictionary<ObjectKey, bool> _running = new();

    /// <summary>Raised with the cluster whose call has ended.</summary>
    public event Action<ObjectKey>? Changed;

    /// <summary>How each call last ended, by its subject.</summary>
    public IReadOnlyDictionary<string, CallResult> Results(ObjectKey cluster) => _results.GetValueOrDefault(cluster)?.ToDictionary() ?? [];

    public void Forget(ObjectKey cluster) => _results.TryRemove(cluster, out _);

    /// <summary>Starts a call in the background, unless another call for the cluster is running.</summary>
    public void Start(ObjectKey cluster, UpgradeCall call)
    {
        if (_running.TryAdd(cluster, true))
        {
            _ = Task.Run(() => RunAsync(cluster, call), CancellationToken.None);
        }
    }

    private async Task RunAsync(ObjectKey cluster, UpgradeCall call)
    {
        var results = _results.GetOrAdd(cluster, _ => new());
        try
        {
            // A call that has succeeded is not repeated, although a plan that was made while it ran asks for it again.
            var last = results.GetValueOrDefault(call.Call.Subject);
            if (last is not { Error: null })
            {
                await Task.Delay(last is null ? TimeSpan.Zero : RetryAfter, time, stop);
                results[call.Call.Subject] = await storage.CallAsync(call.Host, call.Call, stop);
            }
        }
        catch (RpcException e)
        {
            results[call.Call.Subject] = CallResult.Of(call.Call, e);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The operator is stopping.
        }
        finally
        {
            _running.TryRemove(cluster, out _);
            Changed?.Invoke(cluster);
        }
    }
}
