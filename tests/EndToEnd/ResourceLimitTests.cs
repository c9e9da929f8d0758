using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>A compute pod that exceeds its limits is ended by the kernel or by its kubelet, while clients write.</summary>
[Collection(Collections.Small)]
public sealed class ResourceLimitTests(InstalledFixture installed, SmallFixture shared)
{
    /// <summary>
    /// Processes of 4 MiB each, until the container ends. On cgroup v2 the kernel kills all of its processes at once. On cgroup v1 it
    /// kills only the largest, which has to be the agent for the same result.
    /// </summary>
    private const string ManySmallProcesses = """
        n=0
        while [ $((n += 1)) -le 300 ]; do
          (x=0123456789abcdef; while [ ${#x} -lt 4000000 ]; do x=$x$x; done; sleep 600; :) &
          sleep 0.02
        done
        """;

    private Target Target => installed.Target;

    [Fact]
    public async Task A_compute_that_is_killed_for_its_memory_or_evicted_is_replaced_and_the_kubelets_reason_is_told()
    {
        var cluster = Target.Local;
        var database = await shared.DatabaseAsync();
        await using var ledger = await Ledger.StartAsync(database);

        var first = await PrimaryAsync(database);
        using (await Target.KeepOperatorAsync())
        {
            await Target.KubectlAsync(null, "-n", database.Namespace, "exec", first.Name(), "--", "sh", "-c", ManySmallProcesses);
            await IsToldAsync(database, "ran out of memory (OOMKilled): raise spec.compute.resources.limits.memory");
        }

        await database.IsWholeAsync();
        await ledger.AdvancesAsync();

        var second = await PrimaryAsync(database);
        Assert.NotEqual(first.Name(), second.Name());
        var cache = second.Spec.Volumes.Where(v => v.EmptyDir is { SizeLimit: not null, Medium: null or "" })
            .MaxBy(v => v.EmptyDir.SizeLimit.ToInt64())!;
        string ballast = $"/var/lib/kubelet/pods/{second.Uid()}/volumes/kubernetes.io~empty-dir/{cache.Name}/ballast";
        using (await Target.KeepOperatorAsync())
        {
            await cluster.OnNodeAsync(second.Spec.NodeName, "fallocate", "--length", $"{cache.EmptyDir.SizeLimit.ToInt64()}", ballast);

            // Whether the reason reaches the pod's status is a race within the kubelet. It always is in the pod's events.
            string reason = $"Usage of EmptyDir volume \"{cache.Name}\" exceeds the limit";
            await IsToldAsync(database, $"terminated by its node (Evicted: {reason}", $"kubectl events --for pod/{second.Name()}");
            string[] events = ["-n", database.Namespace, "events", "--for", $"pod/{second.Name()}"];
            await database.UntilAsync("the reason in the pod's events", async () =>
                (await database.EventsAsync(second.Name())).Any(e => e.Message.Contains(reason, StringComparison.Ordinal)));
            Assert.Contains(reason, await Target.KubectlAsync(null, events), StringComparison.Ordinal);
        }

        await database.IsWholeAsync();
        await ledger.AdvancesAsync();
        await ledger.NothingIsLostAsync();
    }

    private async Task<V1Pod> PrimaryAsync(Database database) =>
        await Target.Client.ReadNamespacedPodAsync((string)(await database.ReadAsync())["status"]!["primary"]!, database.Namespace);

    private static Task IsToldAsync(Database database, params string[] anyOf) => database.UntilAsync(
        $"an event that says {anyOf[0]}",
        async () => (await database.EventsAsync(database.Name))
            .Any(e => e.Reason == "ComputeEnded" && anyOf.Any(words => e.Message.Contains(words, StringComparison.Ordinal))));
}
