using System.Diagnostics;
using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Local.Children;

namespace Redoubt.Local.Upgrades;

/// <summary>Stops a cluster's computes and streams, and starts them again, in the version that the cluster has by then.</summary>
internal sealed class UpgradePause(SupervisedCluster host)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60), PollInterval = TimeSpan.FromMilliseconds(20);
    private List<ManagedProcess> _stopped = [];
    private Task _replicas = Task.CompletedTask;
    private Task? _streams;
    private bool _isLocked;

    public bool HasBegun => _stopped.Count > 0;

    /// <summary>From here on no compute comes, goes or changes its role.</summary>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        await host.Changing.WaitAsync(cancellation);
        _isLocked = true;
    }

    /// <summary>Returns when the primary has ended. The others stop meanwhile.</summary>
    public Task BeginAsync()
    {
        _stopped = [host.Primary, .. host.Replicas.Where(replica => replica.State != ProcessStates.Stopped)];
        var primary = Task.Run(() => host.Primary.StopAsync(Timeout));
        _replicas = Task.WhenAll(_stopped.Skip(1).Select(replica => Task.Run(() => replica.StopAsync(Timeout))));

        // Awaited only after host.Changing is released, because a stream change may hold the streams' lock while it waits for that one.
        _streams = Task.Run(host.Streams.SuspendAsync);
        return primary;
    }

    public Task AwaitReplicasStoppedAsync() => _replicas;

    /// <summary>Ends the pause, and starts what it has stopped. It may be repeated.</summary>
    /// <param name="resumes">False if the cluster is stopping, so that nothing is started.</param>
    public async Task EndAsync(bool resumes)
    {
        // Nothing resumes after an interrupted switch: the old version would take commits that the recorded volume lacks.
        resumes &= host.Primary.Is.Environment[Variables.Volume] == host.Spec.Volume.ToString("D");
        var streams = _streams;
        _streams = null;
        try
        {
            if (streams is not null && resumes)
            {
                await host.Primary.StartAsync();
                await _replicas;
                await Task.WhenAll(_stopped.Intersect(host.Replicas).Select(replica => replica.StartAsync()));
            }
        }
        finally
        {
            if (_isLocked)
            {
                _isLocked = false;
                host.Changing.Release();
            }
        }

        if (streams is not null)
        {
            await streams;
            if (resumes)
            {
                await host.Streams.StartAsync();
            }
        }
    }

    /// <returns>The name of a compute that has failed or is not ready in time; null if all are ready.</returns>
    public async Task<string?> AwaitComputesAsync(CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        foreach (var compute in _stopped.Intersect(host.Replicas.Prepend(host.Primary)))
        {
            while ((await host.Status.SaysAsync(compute))?.State is var state and not (ProcessStates.Ready or ProcessStates.Sleeping))
            {
                if (clock.Elapsed > Timeout || state == ProcessStates.Failed || compute.Failure is not null)
                {
                    return compute.Is.Name;
                }

                await Task.Delay(PollInterval, cancellation);
            }
        }

        return null;
    }
}
