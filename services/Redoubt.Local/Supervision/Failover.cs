using System.Diagnostics;
using Redoubt.Control.Environments;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Upgrades;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Computes;

namespace Redoubt.Local.Supervision;

/// <summary>Gives a cluster another primary on the same port: by failover, by switchover, or by promotion of a standby cluster.</summary>
internal sealed class Failover(SupervisedCluster host, ReplicaSet replicas)
{
    /// <summary>A replica that does not report its lag within this time is not waited for.</summary>
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromMilliseconds(300);

    /// <summary>Delays the old primary's restart as a replica, so that it does not compete for CPU with the clients' logins.</summary>
    private static readonly TimeSpan RejoinPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Makes a replica the primary, and the primary a replica. Without replicas a failover restarts the primary.</summary>
    /// <param name="to">The replica to promote; null means the one with the least lag.</param>
    /// <param name="isPlanned">The primary shuts down cleanly; otherwise it is killed.</param>
    /// <exception cref="CliException">No replica can take over, and the primary stays; or the new one is not ready in time.</exception>
    public Task<string> RunAsync(string? to, bool isPlanned) => host.WhileChangingAsync(async () =>
    {
        var spec = host.Spec;
        if (spec.Follows is { } followed)
        {
            throw new CliException(
                $"{spec.Name} follows {followed.Place} and has no primary", $"./redoubt promote {host.Options} gives it one.");
        }

        var clock = Stopwatch.StartNew();
        var old = host.Primary;
        var next = to is null ? await ChooseAsync() : await RequireAsync(to);
        if (isPlanned)
        {
            _ = next ?? throw new CliException("No replica runs that could become the primary", "add one with ./redoubt replica add.");
            await host.WakeAsync();
        }

        // While a shard has no holder, the primary keeps serving from its cache, but a successor could not start, even with a quorum.
        if (spec.PageCopies < spec.Copies && await ReportAsync(old) is { State: ProcessStates.Ready }
            && await host.Status.InventoryAsync(host.Storage, spec.WriteQuorum) is { Root.Holders: 0 })
        {
            throw new CliException("Some pages have no current holder, so the primary stays", "bring their storage back first.");
        }

        var state = isPlanned ? Handover.Primary.Serving : Handover.Primary.Failed;
        var handover = new LocalHandover(old, next, state, () => Swap(old, next!), host.Status, host.Paths);
        try
        {
            await Workflow.RunAsync(Handover.Plan, handover, host.Stopping);
            string took = Seconds(clock);
            await Task.Delay(next is null ? TimeSpan.Zero : RejoinPause);
            return next is null
                ? $"{old.Is.Name} is the primary again, after {took}; no replica runs"
                : $"{next.Is.Name} is the primary after {took}; the former primary ({old.Is.Name}) restarts as a replica";
        }
        finally
        {
            // The old process starts after a failure too: as a replica, or as the primary if its successor could not be recorded.
            await (handover.Ended ?? Task.CompletedTask);
            await (handover.Ended is not null && !host.Stopping.IsCancellationRequested ? old.StartAsync() : Task.CompletedTask);
        }
    });

    /// <summary>Makes the compute of a standby cluster the primary, with the WAL that it has.</summary>
    /// <exception cref="CliException">It is no standby cluster, or is not ready in time. The promotion then goes on.</exception>
    public Task<string> PromoteAsync(bool isForced) => host.WhileChangingAsync(async () =>
    {
        _ = await host.Peer.ObserveAsync();
        var spec = host.Spec;
        var followed = spec.Follows ?? throw CliException.Usage($"{spec.Name} follows no archive: it has a primary.");
        if (!isForced && (await host.Status.InventoryAsync(host.Storage, spec.WriteQuorum)).AgainstNewPrimary is { } why)
        {
            throw new CliException($"{spec.Name} is not promoted, because {why}", "start its storage, or add --force.");
        }

        if (host.Peer.IsPaired)
        {
            return await host.Peer.PromoteAsync(isForced);
        }

        // The record comes first. After any later crash the compute restarts as the primary, and never mixes the source's WAL into its own.
        var clock = Stopwatch.StartNew();
        var compute = host.Primary;
        host.Change(now => now with { Follows = null });
        compute.Become(ClusterDefinition.InFirstPlace(host.Spec, compute.Is));
        File.Delete(Path.Combine(compute.Is.DataDir, "promote"));
        var handover = new LocalHandover(compute, null, Handover.Primary.Gone, null, host.Status, host.Paths);
        await Workflow.RunAsync(Handover.Plan, handover, host.Stopping);
        return $"{spec.Name} is promoted after {Seconds(clock)}, and no longer follows {followed.Place}";
    });

    private static string Seconds(Stopwatch clock) => string.Create(null, $"{clock.Elapsed.TotalSeconds:0.00} s");

    /// <summary>A process's definition, with the role and the port of another process.</summary>
    private static ManagedProcess.Definition InRole(ManagedProcess.Definition process, ManagedProcess.Definition other) => process with
    {
        Role = other.Role,
        Environment = new Dictionary<string, string>(process.Environment)
        {
            [Variables.Role] = other.Role,
            [Variables.Port] = other.Environment[Variables.Port],
        },
    };

    private void Swap(ManagedProcess old, ManagedProcess next)
    {
        var was = old.Is;
        var becomes = next.Is;
        File.WriteAllText(Path.Combine(becomes.DataDir, "promote"), was.Environment[Variables.Port]);
        host.Change(now => now with
        {
            Primary = becomes.Name,
            Replicas = [.. now.Replicas.Select(replica => replica.Name == becomes.Name ? replica with { Name = was.Name } : replica)],
        });
        next.Become(InRole(becomes, was));
        old.Become(InRole(was, becomes));
        host.ChangeProcesses(now => now with { Primary = next, Replicas = [.. now.Replicas.Select(each => each == next ? old : each)] });
    }

    private async Task<ManagedProcess> RequireAsync(string name)
    {
        var named = host.Processes.Followers.FirstOrDefault(replica => replica.Is.Name == name)
            ?? throw CliException.Usage($"There is no replica '{name}' that follows the primary", "./redoubt replica list lists them.");
        if (!await named.IsKeptAliveAsync())
        {
            throw new CliException($"{name} is {named.State}, so the primary stays", $"start it with ./redoubt drill start {name}.");
        }

        return named;
    }

    private async Task<ManagedProcess?> ChooseAsync()
    {
        var seen = await Task.WhenAll(host.Processes.Followers.Select(
            async replica => (Replica: replica, Runs: await replica.IsKeptAliveAsync(), Report: await ReportAsync(replica))));
        var reports = seen.Where(each => each.Runs).ToDictionary(each => each.Replica, each => each.Report);
        return ReplicaChoice.ForPromotion(
            reports.Keys, replica => new ReplicaCandidate(reports[replica], IsDraining: replicas.IsDraining(replica)));
    }

    private async Task<ComputeReport?> ReportAsync(ManagedProcess compute)
    {
        try
        {
            return await host.Status.AskComputeAsync(compute).WaitAsync(ReportTimeout);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }
}
