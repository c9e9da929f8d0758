using Redoubt.Compute.Gateways;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Sampling;
using Redoubt.Compute.Sleep;
using Redoubt.Compute.Warming;

namespace Redoubt.Compute.Primary;

/// <summary>Starts what observes the clients' work: the load sampler, the idle watch, and the working set for cache warming.</summary>
internal sealed class WorkloadWatch
{
    public WorkloadWatch(RunContext run, PreparedServer server, GatewayService gateways, AgentLogin login, Func<string?> sleepObstacle)
    {
        var (volume, start, sleeper) = (server.Volume, server.Start, run.Sleeper);
        Sampler = new LoadSampler(
            run.Options, run.Files, server.Postmaster.NewLogin(), run.Settings.InForce, [.. volume.Processes], server.Process.Pid,
            isPrimary: true, run.Logger, sleeper.SleptMinute);
        run.Teardown.OwnAwaited(TeardownStep.Sampler, Sampler);
        sleeper.SleptMinute = null;

        run.Teardown.OwnAwaited(TeardownStep.IdleWatch, IdleWatch);
        var watch = new IdleWatch(sleeper, gateways, run.Files, login, server.Process.Pid, sleepObstacle, run.Checkpoints.RunAsync);
        Idle = IdleWatch.Start(watch.RunAsync);

        if (run.Options.WarmsCache)
        {
            var store = new WorkingSetStore(
                [.. volume.Processes], run.Options.Volume, start.Control.SystemIdentifier, volume.Opened.Epoch, run.Logger);
            bool isWarm = start.IsResumed && sleeper.IsWarm;
            Warming = new CacheWarming(
                run.Files.UsageRing, store, start.Pages.Warmer, run.Metrics.Warming, run.Logger, isWarm, volume.Promoted is not null);
            run.Teardown.OwnAwaited(TeardownStep.Warming, Warming);
        }
    }

    public LoadSampler Sampler { get; }

    /// <summary>Runs <see cref="Idle"/> alone, because a stop ends it before the other tasks.</summary>
    public BackgroundTasks IdleWatch { get; } = new();

    /// <summary>Completes when PostgreSQL should go to sleep.</summary>
    public Task Idle { get; }

    /// <summary>Null if warming is turned off.</summary>
    public CacheWarming? Warming { get; }
}
