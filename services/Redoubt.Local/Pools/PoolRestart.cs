using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Pools;
using Redoubt.Processes;

namespace Redoubt.Local.Pools;

/// <summary>Has a pool's supervisor restart each node from this build, when the <see cref="NodeRoll"/> allows it.</summary>
internal sealed class PoolRestart(PoolPaths paths, CancellationToken cancellation)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(300);

    /// <summary>Shorter waits are part of every restart, and are not reported.</summary>
    private static readonly TimeSpan UsualWait = TimeSpan.FromSeconds(5);

    private readonly HashSet<string> _restarted = [];

    /// <param name="timeout">Applies to each wait separately.</param>
    /// <exception cref="CliException">A node does not start, or a wait is too long. The other nodes run as they did.</exception>
    public async Task RunAsync(TimeSpan timeout)
    {
        PoolSupervisor.RequireRunning(paths);
        await using var held = await paths.LockAsync(Path.Combine(paths.Restarts, "lock"), cancellation);
        var waited = Stopwatch.StartNew();
        string? reported = "";
        for (; await NextAsync() is not (null, null) and var step; await Task.Delay(Poll, cancellation))
        {
            if (step.Restart is { } node)
            {
                Console.WriteLine($"Restarting {node}.");
                PoolJson.Write(paths.RestartOf(node), NodeBuild.Present(), PoolJson.Default.NodeBuild);
                _restarted.Add(node);
                waited.Restart();
            }
            else if (waited.Elapsed > timeout)
            {
                throw new CliException($"Timed out waiting for {step.WaitsFor}", "fix that, and repeat the command.");
            }
            else if (waited.Elapsed > UsualWait && step.WaitsFor != reported)
            {
                reported = step.WaitsFor;
                Console.WriteLine($"Waiting for {reported}.");
            }
        }

        Console.WriteLine($"Restarted {Plural.Of(_restarted.Count, "node")}.");
    }

    private async Task<NodeRoll.Step> NextAsync()
    {
        PoolSupervisor.RequireRunning(paths);

        // Restart orders are checked first: while one exists, even from an interrupted command, the old process may still answer.
        if (paths.Load().Present.FirstOrDefault(node => File.Exists(paths.RestartOf(node.Name))) is { } stopping)
        {
            return new(null, $"{stopping.Name} to stop");
        }

        var nodes = (await PoolStatus.ReadAsync(paths, cancellation)).Processes;
        if (nodes.FirstOrDefault(node => node.Pid is null && _restarted.Contains(node.Name)) is { } down)
        {
            return down.State != ProcessStates.Failed ? new(null, $"{down.Name} to start") : throw new CliException(
                $"{down.Name} cannot start ({down.Message?.TrimEnd('.')})", "fix or drain it, and repeat the command.");
        }

        var clusters = await PoolCluster.AskAsync(paths, PoolCluster.All(paths), cancellation);
        return NodeRoll.Next(
            [.. nodes.Select(node => new NodeRoll.Node(node.Name, !_restarted.Contains(node.Name), IsUp: node.Pid is not null))],
            clusters.ConvertAll(cluster => cluster.ToVolume()));
    }
}
