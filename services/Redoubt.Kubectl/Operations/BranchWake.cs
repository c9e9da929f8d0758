using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;

namespace Redoubt.Kubectl.Operations;

/// <summary>Starts a branch's PostgreSQL without a client of the gateway, which a user of another namespace cannot forward to.</summary>
internal static class BranchWake
{
    /// <returns>The name of the branch's pod, once that accepts connections.</returns>
    public static async Task<string> RunAsync(ClusterApi api, string name, Deadline deadline)
    {
        string request = DateTime.UtcNow.ToString("O", CultureInfo.InvariantCulture);
        await api.PatchBranchAsync(name, OneTimeRequest.Patch(SleepStatus.WakeAnnotation, request));

        // Standard output is for the results of psql.
        var wait = new Wait(deadline, $"branch {name} to wake", $"See kubectl describe dbb {name}") { Progress = Console.Error };
        var (status, pod) = await wait.ForAsync(
            () => ReadAsync(api, name),
            seen => seen.Pod is not null || IsClosed(seen.Status),
            seen => seen.Status.Phase is BranchPhases.Ready or BranchPhases.Sleeping ? "" : seen.Status.Message ?? "");
        return pod ?? throw new CliException($"{name} takes no connections: {status.Message}");
    }

    private static bool IsClosed(DatabaseBranchStatus status) => status is not { VolumeId: not null, Refusal: null };

    /// <summary>The newest request counts, because another user's may have replaced this one.</summary>
    private static async Task<(DatabaseBranchStatus Status, string? Pod)> ReadAsync(ClusterApi api, string name)
    {
        var branch = await api.BranchAsync(name);
        var status = branch.Status ?? new DatabaseBranchStatus();
        bool isReady = status.WakeRequest == branch.GetAnnotation(SleepStatus.WakeAnnotation) && status.Pod is { } pod
            && (await api.FindPodAsync(pod))?.IsReady() == true;
        return (status, isReady ? status.Pod : null);
    }
}
