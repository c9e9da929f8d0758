using Redoubt.Storage.Pacing;

namespace Redoubt.Storage.Volumes;

/// <summary>The background threads of a node. All volumes share them, and none has a thread of its own (docs/decisions/0260).</summary>
internal sealed class Scheduler : IDisposable
{
    public const int BackgroundNice = 10;

    private readonly ILogger _logger;

    public Scheduler(NodeOptions options, ILogger logger)
    {
        _logger = logger;
        Pauses = new IdlePauses(options.Time, options.IdleAfter);
        Roots = new VolumeWorkers(options, Pauses, logger, forBranches: false);
        Branches = new VolumeWorkers(options, Pauses, logger, forBranches: true);
    }

    /// <summary>The node's idleness, which ends with that of any tenant.</summary>
    public IdlePauses Pauses { get; }

    /// <summary>Applies the WAL of all roots, and maintains them.</summary>
    public VolumeWorkers Roots { get; }

    /// <summary>Applies the WAL of all open branches and maintains them, with a lower priority.</summary>
    public VolumeWorkers Branches { get; }

    /// <summary>For opening and closing tenants, and for base backups, which lower their priority when they are large.</summary>
    public ElasticThreads Blocking { get; } = new("blocking", nice: 0);

    /// <summary>Runs hydration, WAL summaries, and the writes of an applier that is behind.</summary>
    public ElasticThreads Background { get; } = new("background", BackgroundNice);

    /// <summary>Runs a blocking job again and again until it is cancelled. It has no thread while it pauses.</summary>
    /// <param name="budget">Lengthens the pauses while the tenant is idle.</param>
    /// <param name="pause">Returns the pause before the next turn, which is measured by the machine's clock.</param>
    /// <param name="cancellation">Ends the repetition. It does not interrupt a turn that is running.</param>
    public async Task RepeatAsync(
        ElasticThreads threads, WorkBudget budget, Func<(TimeSpan Usual, TimeSpan WhileIdle)> pause, Action turn,
        CancellationToken cancellation)
    {
        var timer = new WakeUp(TimeProvider.System);
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                var (usual, whileIdle) = pause();
                await budget.WaitAsync(timer, usual, whileIdle, cancellation).ConfigureAwait(false);
                await threads.RunAsync(turn).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                _logger.ThreadFailed("of a periodic job", e);
            }
        }
    }

    /// <summary>Ends the threads. All volumes must have stopped.</summary>
    public void Dispose()
    {
        Branches.Dispose();
        Roots.Dispose();
    }
}
