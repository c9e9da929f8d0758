using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>A compute pod that exceeds its limits is ended by the kernel or by its kubelet, while clients write.</summary>
public sealed class ResourceLimitTests(InstalledFixture installed)
{
    /// <summary>
    /// Processes of 4 MiB each, until the container ends. On cgroup v1 the kernel kills only the largest process, which must be the agent.
    /// </summary>
    private const string ManySmallProcesses = """
        n=0
        while [ $((n += 1)) -le 300 ]; do
          (x=0123456789abcdef; while [ ${#x} -lt 4000000 ]; do x=$x$x; done; sleep 600; :) &
          sleep 0.02
        done
        """;

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private Target Target => installed.Target;

    [Fact]
    public async Task A_compute_that_is_killed_for_its_memory_or_evicted_is_replaced_and_the_kubelets_reason_is_told()
    {
        var cluster = Target.Local;
        var database = new Database(Target, $"{installed.Namespace}-limits", "small");
        await Target.MakeNamespaceAsync(database.Namespace);
        await database.ApplyAsync(OrdinaryWeekTests.Small.Replace(
            "compute: {resources: {", "compute: {cacheSize: 1Gi, resources: {limits: {memory: 384Mi}, ", StringComparison.Ordinal));
        await database.IsWholeAsync();
        await using var ledger = await Ledger.StartAsync(database);

        var first = await PrimaryAsync(database);
        using (await Target.KeepOperatorAsync())
        {
            await Target.KubectlAsync(null, "-n", database.Namespace, "exec", first.Name(), "--", "sh", "-c", ManySmallProcesses);
            await IsToldAsync(database, "ran out of memory (OOMKilled): raise spec.compute.resources.limits.memory");
        }

        await database.IsWholeAsync();
        await ledger.AdvancesAsync(Deadline);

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
            await Wait.UntilAsync(
                async () => (await Target.KubectlAsync(null, events)).Contains(reason, StringComparison.Ordinal),
                Deadline,
                database.StoryAsync);
        }

        await database.IsWholeAsync();
        await ledger.AdvancesAsync(Deadline);
        await ledger.NothingIsLostAsync();
        await database.DeleteNamespaceAsync();
    }

    private async Task<V1Pod> PrimaryAsync(Database database) =>
        await Target.Client.ReadNamespacedPodAsync((string)(await database.ReadAsync())["status"]!["primary"]!, database.Namespace);

    private Task IsToldAsync(Database database, params string[] anyOf) => Wait.UntilAsync(
        async () => (await Target.Client.CoreV1.ListNamespacedEventAsync(database.Namespace)).Items
            .Any(e => e.Reason == "ComputeEnded" && anyOf.Any(words => e.Message.Contains(words, StringComparison.Ordinal))),
        Deadline,
        database.StoryAsync);
}
