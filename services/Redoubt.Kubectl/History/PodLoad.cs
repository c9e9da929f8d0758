using k8s.Models;
using Redoubt.Control.Load;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.History;

/// <summary>
/// Reads the load history through <c>kubectl exec</c> in a storage pod, without waking the database. A cluster in a pool has no storage
/// pods, and its users may have no rights in the pool's namespace, so the history commands' pod reads it instead.
/// </summary>
internal sealed class PodLoad(ClusterApi clusterApi, KubectlProgram kubectl, KeptPod history)
{
    private const string StorageProgram = "/redoubt/Redoubt.Storage", ComputeProgram = "/redoubt/agent.sh";

    /// <summary>Reads the load of a branch, or with null of the cluster itself. The query's volume is filled in here.</summary>
    public async Task<LoadReport> ReadAsync(DatabaseCluster cluster, string? branch, LoadQuery query, Deadline deadline)
    {
        var api = clusterApi.Until(deadline);
        string name = cluster.Name(), advice = $"see {Advice.Of($"status {name}", api.Namespace)}";
        string volume = branch is not null ? await api.BranchVolumeAsync(name, branch)
            : cluster.Status?.VolumeId ?? throw new CliException($"{name} has no database yet", advice);
        var pods = Candidates(cluster, await api.PodsAsync(name)).Select(pod => new Place(pod, PodState.Storage, StorageProgram)).ToList();
        bool usesOwnPod = pods is [] && cluster.Status?.StoragePool is not null;
        try
        {
            if (usesOwnPod)
            {
                var pod = await history.RunningAsync(cluster, deadline, deadline.Token);
                pods.Add(new Place(pod.Name, CommandPod.Container, ComputeProgram));
            }

            var report = await LoadReader.ReadAsync(query with { Volume = volume }, pods, RunAsync, deadline.Token);
            return cluster.Spec.Monitoring.LoadHistory != LoadRetention.Off ? report : report with
            {
                Warnings = ["Load history is off; remove spec.monitoring.loadHistory to turn it on.", .. report.Warnings],
            };
        }
        catch (LoadUnavailableException e)
        {
            throw e.Message.Contains("pods/exec", StringComparison.Ordinal)
                ? new CliException(
                    "The load history is read inside a pod", $"ask for the rights get and create on pods/exec in {api.Namespace}.")
                : new CliException($"The load history of {name} cannot be read ({e.Message})", advice);
        }
        catch (OperationCanceledException) when (deadline.HasPassed)
        {
            throw deadline.Missed($"the {(usesOwnPod ? "history pod" : "storage pods")} of {name}", advice);
        }
    }

    /// <summary>The running pods of the present volume. Those that look well come first, and of these the newest, for an upgrade.</summary>
    private static IEnumerable<string> Candidates(DatabaseCluster cluster, IList<V1Pod> pods)
    {
        var segments = (cluster.Status?.Segments ?? []).ToLookup(segment => segment.Name);
        return pods.Where(pod => segments.Contains(pod.Name()) && pod.IsRunning())
            .OrderByDescending(pod => pod.IsReady() && pod.Metadata.DeletionTimestamp is null)
            .ThenByDescending(pod => segments[pod.Name()].All(segment => segment.State == SegmentStates.Complete))
            .ThenByDescending(pod => pod.CreationTimestamp())
            .Select(pod => pod.Name());
    }

    private async Task<(int, string, string)> RunAsync(Place place, string[] arguments, CancellationToken cancellation)
    {
        using var untilCancelled = new Deadline(Timeout.InfiniteTimeSpan, cancellation);
        string[] command = ["exec", place.Pod, "--container", place.Container, "--", place.Program, .. arguments];
        var result = await kubectl.CaptureAsync(command, untilCancelled);
        return (result.ExitCode, result.Output, result.Errors);
    }

    private sealed record Place(string Pod, string Container, string Program);
}
