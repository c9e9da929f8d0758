using Redoubt.Protocol;
using Redoubt.Simulation.Machine;
using Redoubt.Storage;

namespace Redoubt.Simulation.Volume;

/// <summary>A simulated replica's agent: it polls storage, and restarts when its <see cref="ReplicaRun"/> has ended.</summary>
internal sealed class Replica(
    VolumeShape shape, SimulatedTime time, SimulatedNetwork network, Random random, StorageNodes processes, Truth truth)
{
    /// <summary>The replica's number on the network.</summary>
    public const int Number = 9_000;

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);
    private ReplicaRun? _run;

    /// <summary>How the replica differs from what clients were told; null if it has all of that and nothing else.</summary>
    public string? WhatDiffers => _run switch
    {
        not { HasEnded: false } => "the replica restarts",
        _ => _run.WhatDiffers(truth) is { } difference ? $"the replica {difference}" : null,
    };

    public async Task RunAsync()
    {
        try
        {
            while (true)
            {
                _run = NewRun();
                while (!_run.HasEnded)
                {
                    await _run.LookAsync().ConfigureAwait(false);
                    await Pause.ForAsync(LookEvery, time, CancellationToken.None).ConfigureAwait(false);
                }
            }
        }
        catch (Exception e)
        {
            processes.Violated($"the replica fails: {e}");
        }
    }

    private ReplicaRun NewRun()
    {
        var followed = processes.Configured.Select(node => new FollowedProcess(node, processes)).ToList();
        SimulatedSegment[] CopiesOf(int group) =>
        [
            .. followed.Select(process =>
                new SimulatedSegment(Number, process, StorageNodes.Root, group, shape, network, processes, processes.Violated)),
        ];

        return new ReplicaRun(shape, [.. Enumerable.Range(0, shape.Groups).Select(CopiesOf)], time, random);
    }
}
