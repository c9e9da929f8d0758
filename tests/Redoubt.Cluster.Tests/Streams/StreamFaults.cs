using Redoubt.Control.Status;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>The ways in which the processes around a stream end, on a cluster with three copies and a replica.</summary>
internal sealed class StreamFaults(TestStream stream, Random random)
{
    private const int KillSignal = 9;

    /// <summary>One for each process and kind of takeover.</summary>
    public (string Name, Func<Task> Inflict)[] Basic =>
    [
        ("kill stream", () => Cluster.DrillAsync("kill", stream.Process)),
        ("kill reader", () => Cluster.DrillAsync("kill", stream.Reader)),
        ("wipe reader", () => Cluster.DrillAsync("wipe", stream.Reader)),
        ("kill primary", () => OnPrimaryAsync("kill")),
        ("wipe primary", () => OnPrimaryAsync("wipe")),
        ("failover", () => WhenReadyAsync("failover")),
        ("switchover", () => WhenReadyAsync("switchover")),
        ("kill storage", () => Cluster.DrillAsync("kill", $"storage-{random.Next(3)}")),
    ];

    /// <summary>Those and their combinations. The stream's own death, which may cut a commit short, is the commonest.</summary>
    public (string Name, Func<Task> Inflict)[] All =>
    [
        .. Basic, Basic[0], Basic[0],
        ("kill reader's PostgreSQL", KillReaderPostgresAsync),
        ("wipe storage", () => WhenReadyAsync("wipe", $"storage-{random.Next(3)}")),
        ("kill stream, wipe reader and primary", () => Task.WhenAll(Basic[0].Inflict(), Basic[2].Inflict(), Basic[4].Inflict())),
        ("kill all storage", () => Task.WhenAll(Enumerable.Range(0, 3).Select(copy => Cluster.DrillAsync("kill", $"storage-{copy}")))),
    ];

    private StreamCluster Cluster => stream.Cluster;

    private async Task OnPrimaryAsync(string drill) =>
        await Cluster.DrillAsync(drill, (await Cluster.StatusAsync()).Processes.Single(p => p.Role == ProcessRoles.Primary).Name);

    private async Task WhenReadyAsync(string drill, string? target = null)
    {
        await Cluster.ReadyAsync();
        await Cluster.DrillAsync(drill, target);
    }

    private Task KillReaderPostgresAsync() => TestCluster.UntilAsync(
        async () =>
        {
            int? postmaster = (await Cluster.StatusAsync()).Processes.Single(p => p.Name == stream.Reader).PostgresPid;
            if (postmaster is { } pid)
            {
                _ = ProcessTree.Signal(pid, KillSignal);
            }

            return postmaster is not null;
        },
        "the reader to run PostgreSQL");
}
