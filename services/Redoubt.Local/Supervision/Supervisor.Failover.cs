using System.Diagnostics;
using Redoubt.Control.Environments;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Computes;

namespace Redoubt.Local.Supervision;

/// <content>Another process becomes the primary, at the same port; the one before becomes a replica.</content>
internal sealed partial class Supervisor
{
    /// <summary>Who does not say within it how far it is behind is not the one to wait for.</summary>
    private static readonly TimeSpan ChoicePatience = TimeSpan.FromMilliseconds(300);

    /// <summary>The clients log in to the new primary before the old one's start as a replica competes for this machine's CPUs.</summary>
    private static readonly TimeSpan RejoinPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Makes a replica the primary.</summary>
    /// <param name="to">Which; null: the one that is least behind. Without replicas a failover starts the primary anew.</param>
    /// <param name="isPlanned">The primary stops in order first; else it is killed.</param>
    /// <exception cref="CliException">There is no such replica that could take over, and the primary stays; or it did not become ready in time.</exception>
    public async Task<string> FailoverAsync(string? to, bool isPlanned)
    {
        await _changing.WaitAsync(_stop.Token);
        try
        {
            if (_spec.Follows is { } followed)
            {
                throw new CliException($"{_spec.Name} follows {followed.Place} and has no primary", $"./redoubt promote {_paths.Options(_spec.Name)} gives it one.");
            }

            long began = Stopwatch.GetTimestamp();
            var old = _processes[^1];
            var next = await ChooseAsync(to);
            if (isPlanned)
            {
                _ = next ?? throw new CliException("No replica runs that could become the primary", "add one with ./redoubt replica add.");
                await WakeAsync();
            }

            // A primary goes on with its cache while a shard has no holder. Its successor could not start, with a write quorum either.
            if (_spec.PageCopies < _spec.Copies && await ReportAsync(old) is { State: ProcessStates.Ready }
                && await _status.InventoryAsync(StorageProcesses().Copies, _spec.WriteQuorum) is { Root.Holders: 0 })
            {
                throw new CliException("Some pages have no current holder, so the primary stays", "bring their storage back first.");
            }

            var handover = new LocalHandover(old, next, isPlanned ? Handover.Primary.Serving : Handover.Primary.Failed, () => Swap(old, next!), _status, _paths);
            double took;
            try
            {
                await Workflow.RunAsync(Handover.Plan, handover, _stop.Token);
                took = Stopwatch.GetElapsedTime(began).TotalSeconds;
                await Task.Delay(next is null ? TimeSpan.Zero : RejoinPause);
            }
            finally
            {
                // Also after a failure: as a replica, or as the primary if its successor could not be recorded.
                await (handover.Ended ?? Task.CompletedTask);
                await (handover.Ended is not null && !_stop.IsCancellationRequested ? old.StartAsync() : Task.CompletedTask);
            }

            return next is null ? string.Create(null, $"{old.Is.Name} is the primary again, after {took:0.00} s; no replica runs")
                : string.Create(null, $"{next.Is.Name} is the primary after {took:0.00} s; the former primary ({old.Is.Name}) restarts as a replica");
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Ends the following of an archive: the compute becomes the primary, with all that is here.</summary>
    /// <exception cref="CliException">It follows none, or did not become ready in time; then it goes on becoming it.</exception>
    public async Task<string> PromoteAsync(bool isForced)
    {
        await _changing.WaitAsync(_stop.Token);
        try
        {
            _ = await Peer.ObserveAsync();
            if (_spec.Follows is not { } followed)
            {
                throw new CliException($"{_spec.Name} follows no archive: it has a primary.", CliException.WrongUsage);
            }

            if (!isForced && (await _status.InventoryAsync(StorageProcesses().Copies, _spec.WriteQuorum)).AgainstNewPrimary is { } why)
            {
                throw new CliException($"{_spec.Name} is not promoted, because {why}", "start its storage, or add --force.");
            }

            if (Peer.IsPaired)
            {
                return await Peer.PromoteAsync(isForced);
            }

            // First for ever: whatever dies from here on starts again as the primary, and never takes up log of the other one behind its own.
            long began = Stopwatch.GetTimestamp();
            var compute = _processes[^1];
            Change(now => now with { Follows = null });
            compute.Become(ClusterDefinition.InFirstPlace(_spec, compute.Is));
            File.Delete(Path.Combine(compute.Is.DataDir, "promote"));
            await Workflow.RunAsync(Handover.Plan, new LocalHandover(compute, null, Handover.Primary.Gone, null, _status, _paths), _stop.Token);
            return string.Create(null, $"{_spec.Name} is promoted after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.00} s, and no longer follows {followed.Place}");
        }
        finally
        {
            _changing.Release();
        }
    }

    private void Swap(ManagedProcess old, ManagedProcess next)
    {
        var (was, becomes) = (old.Is, next.Is);
        File.WriteAllText(Path.Combine(becomes.DataDir, "promote"), was.Environment[Variables.Port]);
        Change(now => now with { Primary = becomes.Name, Replicas = [.. now.Replicas.Select(r => r.Name == becomes.Name ? r with { Name = was.Name } : r)] });
        next.Become(InRole(becomes, was));
        old.Become(InRole(was, becomes));
        lock (_places)
        {
            _processes = [.. _processes.Select(p => p == old ? next : p)];
            _replicas = [.. _replicas.Select(r => r == next ? old : r)];
        }
    }

    /// <summary>A process with another one's role and port.</summary>
    private static ManagedProcess.Definition InRole(ManagedProcess.Definition process, ManagedProcess.Definition other) => process with
    {
        Role = other.Role,
        Environment = new Dictionary<string, string>(process.Environment) { [Variables.Role] = other.Role, [Variables.Port] = other.Environment[Variables.Port] },
    };

    private static bool Follows(ManagedProcess replica) => replica.Is.AsOf is null;

    private async Task<ManagedProcess?> ChooseAsync(string? to)
    {
        if (to is not null)
        {
            var named = _replicas.FirstOrDefault(r => r.Is.Name == to && Follows(r))
                ?? throw CliException.Usage($"There is no replica '{to}' that follows the primary", "./redoubt replica list lists them.");
            return await named.IsKeptAliveAsync() ? named : throw new CliException($"{to} is {named.State}, so the primary stays", $"start it with ./redoubt drill start {to}.");
        }

        var seen = await Task.WhenAll(_replicas.Where(Follows).Select(async r => (Replica: r, Runs: await r.IsKeptAliveAsync(), Report: await ReportAsync(r))));
        var reports = seen.ToDictionary(s => s.Replica, s => s.Report);
        return ReplicaChoice.ForPromotion(seen.Where(s => s.Runs).Select(s => s.Replica), r => new ReplicaCandidate(reports[r], IsDraining: _drain.Has(r)));
    }

    private async Task<ComputeReport?> ReportAsync(ManagedProcess replica)
    {
        try
        {
            return await _status.AskComputeAsync(replica).WaitAsync(ChoicePatience);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }
}
