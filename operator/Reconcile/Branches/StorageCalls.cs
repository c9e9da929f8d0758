using System.Collections.Concurrent;
using Grpc.Core;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>Makes the calls that plans ask for, and keeps each branch's last result. A repeated call backs off.</summary>
/// <param name="refresh">Requests a new list of a cluster's branches.</param>
internal sealed class StorageCalls(IBranchStorage storage, BranchCatalogs catalogs, Action<ObjectKey> refresh, TimeProvider time)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<ObjectKey, Attempt> _last = new();

    public CallResult? ResultOf(DatabaseBranch branch) => _last.GetValueOrDefault(ObjectKey.Of(branch))?.Result;

    public void Forget(ObjectKey branch) => _last.TryRemove(branch, out _);

    /// <returns>The delay until the next plan: zero after a call, or the rest of the backoff if no call was made.</returns>
    public async Task<TimeSpan> MakeAsync(DatabaseBranch branch, DatabaseCluster cluster, StorageCall call, CancellationToken cancel)
    {
        var (key, host) = (ObjectKey.Of(branch), ObjectKey.Of(cluster));
        var last = _last.GetValueOrDefault(key) is { } known && known.Generation == branch.Metadata.Generation
            && known.Result.Subject == call.Subject ? known : null;
        if (last?.NotBefore - time.GetUtcNow() is { Ticks: > 0 } left)
        {
            return left;
        }

        CallResult result;
        try
        {
            result = await storage.CallAsync(cluster, call, cancel);
            if (call is StorageCall.Create or StorageCall.Update or StorageCall.SetBackup or StorageCall.Delete)
            {
                catalogs.Set(host, branch.StoredName(), result.Branch is { Hidden: false } stored ? [stored] : []);
            }
        }
        catch (RpcException e) when (!cancel.IsCancellationRequested)
        {
            // The call may have been carried out anyway, or have failed because the cached list is outdated.
            result = CallResult.Of(call, e);
            refresh(host);
        }

        // A success that is asked for again had no effect, and pauses too.
        int times = (last?.Times ?? 0) + 1;
        var pause = Durations.Min(TimeSpan.FromSeconds(Math.Pow(2, Math.Min(times, 10) - 2)), LongestPause);
        _last[key] = new Attempt(result, branch.Metadata.Generation, times, time.GetUtcNow() + pause);
        if (result.Code == StatusCode.Aborted)
        {
            // The next plan picks another volume id, and a call with that id would bypass the backoff.
            await Task.Delay(TimeSpan.FromSeconds(1), time, cancel);
        }

        return TimeSpan.Zero;
    }

    private sealed record Attempt(CallResult Result, long? Generation, int Times, DateTimeOffset NotBefore);
}
