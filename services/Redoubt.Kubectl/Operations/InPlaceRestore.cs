using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Control.History;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Operations;

/// <summary>Takes a cluster back to an earlier state through <c>spec.restoreTo</c>. The operator first snapshots the present.</summary>
internal static class InPlaceRestore
{
    /// <summary>The operator retries forever, so the plugin withdraws a request that is still failing after this time.</summary>
    private static readonly TimeSpan RetryLimit = TimeSpan.FromMinutes(1);

    public static async Task RunAsync(ClusterApi api, DatabaseCluster cluster, RestoreTarget target, Deadline deadline)
    {
        string name = cluster.Name();
        await CheckAsync(api, cluster, target);
        string id = string.Create(CultureInfo.InvariantCulture, $"kubectl-{DateTime.UtcNow:yyyyMMdd-HHmmss}-{Environment.ProcessId}");

        // A snapshot of another major version needs that version in the spec. The patch then also removes spec.upgrade.
        var version = await VersionChoice.OfAsync(api, cluster, target.Snapshot);
        bool isOther = version.Version != VersionChoice.Running(cluster).Version;

        // The nulls remove what an earlier request left.
        await api.PatchAsync(name, Request(new JsonObject
        {
            ["id"] = id, ["snapshot"] = target.Snapshot, ["lsn"] = target.Lsn, ["time"] = target.TimeField, ["volumeId"] = null,
        }, isOther ? version : null));

        var clock = Stopwatch.StartNew();
        var removal = Request(null, isOther ? VersionChoice.Of(cluster.Spec) : null);
        var wait = new Wait(deadline, $"{name} to be restored", () => Wait.WithdrawAsync(api, name, IsPending, removal));
        cluster = await wait.ForClusterAsync(api, name, c => IsMet(c) ? c.Is(ConditionTypes.Ready) : !IsAsked(c) || IsFailing(c));
        if (!IsMet(cluster))
        {
            throw IsAsked(cluster)
                ? new CliException($"{name} is not restored: {cluster.Progress().TrimEnd('.')}. {await wait.Aftermath()}")
                : new CliException(
                    $"Somebody else has changed spec.restoreTo of {name}, which cancels this restore",
                    $"see {Advice.Of($"status {name}")}");
        }

        var restore = cluster.Status!.Restore!;
        Console.WriteLine($"{name} is restored to {restore.Lsn}{(restore.Time is null ? "" : $" ({restore.Time})")}");
        if (isOther)
        {
            Console.WriteLine($"{name} serves with PostgreSQL {version.Version}");
        }

        if (restore.Before is { } before)
        {
            Console.WriteLine(
                $"Its previous state is saved as DatabaseSnapshot {before}. To undo: {Advice.Of($"restore {name} --snapshot {before}")}");
        }

        cluster.PrintHeld();

        bool IsAsked(DatabaseCluster c) => c.Spec.RestoreTo?.Id == id;
        bool IsMet(DatabaseCluster c) => c.Status?.RestoredTo == id;
        bool IsPending(DatabaseCluster c) => IsAsked(c) && !IsMet(c) && c.Status?.Restoring?.Id != id;
        bool IsFailing(DatabaseCluster c) => clock.Elapsed > RetryLimit && IsPending(c)
            && c.Condition(ConditionTypes.Degraded) is { Status: "True", Reason: not PointInTimeReplicaStatus.FailedReason };
    }

    private static async Task CheckAsync(ClusterApi api, DatabaseCluster cluster, RestoreTarget target)
    {
        string name = cluster.Name();
        cluster.RequireNotPaused();
        if (cluster.IsStandby())
        {
            throw new CliException($"{name} is a standby cluster and cannot be restored in place", "write --as NEW, or promote it first.");
        }

        // A new cluster is refused, because the operator would mark its request as done without restoring anything.
        if (cluster.Status?.VolumeId is null)
        {
            throw new CliException($"{name} has no database yet", $"see {Advice.Of($"status {name}")}");
        }

        if (target.Snapshot is null && cluster.Spec.ObjectStore is null)
        {
            var request = new HistoryRequest(HistoryVerb.Recover)
            {
                Command = HistoryPod.Command,
                ClusterArguments = $"--cluster {name} {Advice.Place(api.Namespace)}",
            };
            throw new CliException($"{RestoreTarget.NoArchive(name).Message} "
                + WithoutArchive.Advice(request, (target.Lsn ?? target.TimeField)!, cluster.Spec.Database.Name));
        }

        await target.CheckSnapshotAsync(api, cluster);
        if ((await api.VisibleBranchesAsync(name)).Where(b => b.TakesStorage()).Select(b => b.Name()).ToList() is [_, ..] branches)
        {
            string named = string.Join(", ", branches.Take(5)) + (branches.Count > 5 ? $" and {branches.Count - 5} more" : "");
            throw new CliException($"{name} would lose its branches ({named})", "delete or detach them first, or write --as NEW.");
        }
    }

    private static JsonObject Request(JsonObject? restoreTo, VersionChoice? version)
    {
        var spec = version?.Patch() ?? [];
        spec["restoreTo"] = restoreTo;
        if (version is not null)
        {
            spec["upgrade"] = null;
        }

        return new JsonObject { ["spec"] = spec };
    }
}
