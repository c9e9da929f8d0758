using System.Diagnostics;
using Redoubt.Control.Environments;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Hosting;
using Redoubt.Processes;

namespace Redoubt.Local.Upgrades;

/// <summary>Counts commits on a primary that no client can reach, so that a rollback without <c>--force</c> loses nothing.</summary>
internal static class RollbackFence
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60), PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Leaves the primary stopped, for the command to stop the cluster. If that stop is late, the primary restarts.</summary>
    /// <returns>The task that waits for the cluster's stop, or restarts the primary.</returns>
    /// <exception cref="CliException">A client has committed meanwhile; the primary serves again.</exception>
    public static async Task<Task> CloseAsync(SupervisedCluster host, CancellationToken stop)
    {
        long nextXid = host.Spec.Rollback?.NextXid ?? throw new CliException($"{host.Spec.Name} has no upgrade to roll back.");

        // Subscriptions are turned off: one would apply changes after the count, and its publisher would not resend them.
        string parameters = Path.Combine(host.Paths.For(host.Spec).VolumeFiles, "closed.conf");
        string given = await File.ReadAllTextAsync(host.Paths.Parameters, stop);
        WholeFile.Replace(parameters, given + "\n" + ParametersFile.Line("max_logical_replication_workers", "0"));
        await host.Changing.WaitAsync(stop);
        var primary = host.Primary;
        var open = primary.Is;
        var lost = new LostCommits(Commits: null);
        try
        {
            await primary.StopAsync(Timeout);
            primary.Become(open with
            {
                Environment = new Dictionary<string, string>(open.Environment)
                {
                    [Variables.Port] = $"{FreePorts.Take(1)[0]}",
                    [Variables.GatewayFile] = "",
                    [Variables.ParametersFile] = parameters,
                },
            });
            await primary.StartAsync();
            for (var clock = Stopwatch.StartNew(); clock.Elapsed < Timeout; await Task.Delay(PollInterval, stop))
            {
                if (await host.Status.SaysAsync(primary) is (_, ProcessStates.Ready))
                {
                    lost = await LostCommits.CountAsync(SuperuserSessions.ConnectionTo(primary, "postgres"), nextXid, stop);
                    break;
                }
            }
        }
        finally
        {
            await primary.StopAsync(Timeout);
            primary.Become(open);
            if (lost.Commits != 0)
            {
                await ReopenAsync(host, TimeSpan.Zero, stop);
            }
        }

        if (lost.Commits != 0)
        {
            throw new CliException($"{lost.Describe()} {host.Spec.Name} is unchanged", "repeat the command with --force.");
        }

        var reopening = ReopenAsync(host, Timeout, stop);
        RollbackMarks.Close(host.Paths, host.Spec);
        return reopening;
    }

    private static async Task ReopenAsync(SupervisedCluster host, TimeSpan after, CancellationToken stop)
    {
        await Task.Delay(after, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stop.IsCancellationRequested)
        {
            RollbackMarks.Reopen(host.Paths, host.Spec);
            await host.Primary.StartAsync();
        }

        host.Changing.Release();
    }
}
