using System.Diagnostics;
using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Gateway;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Branches;

/// <summary>The running computes of a cluster's branches, at most one for each branch.</summary>
internal sealed class BranchComputes(BranchHost host, BranchCatalog catalog)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private readonly Lock _lock = new();
    private readonly Dictionary<string, BranchCompute> _running = [];
    private readonly Dictionary<string, string> _failures = [];
    private bool _isClosed;

    /// <summary>A compute has failed or has ended.</summary>
    public event Action? Changed;

    public IReadOnlyList<BranchCompute> All
    {
        get
        {
            lock (_lock)
            {
                return [.. _running.Values.OrderBy(compute => compute.Branch.Name, StringComparer.Ordinal)];
            }
        }
    }

    public BranchCompute? Of(string volume)
    {
        lock (_lock)
        {
            return _running.GetValueOrDefault(volume);
        }
    }

    /// <summary>Why the branch's last compute has failed; null: it has not.</summary>
    public string? FailureOf(string volume)
    {
        lock (_lock)
        {
            return _running.TryGetValue(volume, out var compute) ? compute.Failure : _failures.GetValueOrDefault(volume);
        }
    }

    /// <summary>Gives a branch a compute unless it has one.</summary>
    /// <returns>The compute; null if the branch is gone or closed to clients, or the cluster is stopping.</returns>
    public BranchCompute? Start(Branch branch)
    {
        lock (_lock)
        {
            if (_isClosed || IsDiscarded(branch) || catalog.DetachedInto(branch.Volume) is not null)
            {
                return null;
            }

            if (!_running.TryGetValue(branch.Volume, out var compute))
            {
                _running[branch.Volume] = compute = new BranchCompute(host, branch);
                _failures.Remove(branch.Volume);
                _ = Task.Run(() => compute.RunAsync(() => Changed?.Invoke(), () => Forget(compute)));
            }

            return compute;
        }
    }

    /// <summary>Starts or wakes a branch's compute, and waits until it is ready, which is after its scripts.</summary>
    /// <exception cref="CliException">The compute fails, a drill keeps it down, or storage has no quorum.</exception>
    public async Task<ManagedProcess> ReadyAsync(Branch branch)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(PollInterval * (clock.Elapsed.TotalSeconds > 2 ? 10 : 1), host.Stopping))
        {
            var compute = Start(branch) ?? throw new CliException($"Branch {branch.Name} has just been reset, deleted or detached.");
            string logs = $"./redoubt logs {BranchCompute.NameOf(branch.Name)} {host.Options}";
            if (compute.Failure is { } failure)
            {
                throw new CliException($"Branch {branch.Name} cannot start: {failure}", $"see {logs}");
            }

            if (compute.Process is not { } process)
            {
                continue;
            }

            if (await host.Cluster.Status.SaysAsync(process) is (_, ProcessStates.Ready or ProcessStates.Sleeping))
            {
                await WakeAsync(process);
                return process;
            }

            if (clock.Elapsed > TimeSpan.FromSeconds(1) && !await process.IsKeptAliveAsync() && process.State == ProcessStates.Stopped
                && compute.Process is not null)
            {
                throw new CliException(
                    $"{process.Is.Name} is stopped", $"start it with ./redoubt drill start {process.Is.Name} {host.Options}");
            }

            // A script may take any time, so only a missing quorum ends the wait.
            host.RequireQuorum();
        }
    }

    /// <summary>Ends a branch's compute, and waits until its files are gone.</summary>
    public async Task StopAsync(string volume)
    {
        if (Of(volume) is { } compute)
        {
            compute.Stop(discard: IsDiscarded(compute.Branch));
            await compute.Ended;
        }
    }

    /// <summary>Ends the computes of branches that are gone.</summary>
    public async Task StopGoneAsync()
    {
        await Task.WhenAll(All.Select(compute => compute.Branch).Where(IsDiscarded).Select(branch => StopAsync(branch.Volume)));
        lock (_lock)
        {
            _failures.Keys.Where(volume => !catalog.Has(volume)).ToList().ForEach(volume => _failures.Remove(volume));
        }
    }

    /// <summary>Gives the computes storage's new addresses. A sleeping compute learns them at its next poll or wake.</summary>
    public Task MoveAsync(string segments, bool wakes) =>
        Task.WhenAll(All.Select(c => c.Process).OfType<ManagedProcess>().Select(process => MoveAsync(process, segments, wakes)));

    private async Task MoveAsync(ManagedProcess process, string segments, bool wakes)
    {
        process.Become(process.Is with
        {
            Environment = new Dictionary<string, string>(process.Is.Environment) { [Variables.Segments] = segments },
        });
        if (wakes)
        {
            await WakeAsync(process).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Shuts all computes down, and refuses to start any more.</summary>
    public Task CloseAsync()
    {
        lock (_lock)
        {
            _isClosed = true;
        }

        return Task.WhenAll(All.Select(compute => StopAsync(compute.Branch.Volume)));
    }

    private Task WakeAsync(ManagedProcess process) =>
        new PrimarySleep(process.Is.Name, () => process, host.Cluster.Status).WakeAsync(host.Stopping);

    private void Forget(BranchCompute compute)
    {
        lock (_lock)
        {
            _running.Remove(compute.Branch.Volume);
            if (compute.Failure is { } failure)
            {
                _failures[compute.Branch.Volume] = failure;
            }
        }

        Changed?.Invoke();
    }

    /// <summary>Whether the branch's volume is gone, or may be. Such a branch must take no further commit.</summary>
    private bool IsDiscarded(Branch branch) => !catalog.Has(branch.Volume) || catalog.IsUndecided(branch.Name);
}
