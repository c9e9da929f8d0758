using System.Diagnostics;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Gateways;
using Redoubt.Compute.Life;
using Redoubt.Compute.Sampling;
using Redoubt.Compute.Volume;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Processes;

namespace Redoubt.Compute.Sleep;

/// <summary>Runs a primary's sleep between two runs of PostgreSQL, and keeps what the second run may reuse from the first.</summary>
internal sealed class Sleeper(ComputeOptions options, GatewayLinks links, AgentStatus status, SleepMetrics metrics, ILogger logger)
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(2);
    private string? _starting;
    private string? _sleptWith;
    private (string Reason, long At)? _wake;

    public SleepControl Control => status.Sleep;

    public GatewayLinks Links => links;

    public VacuumBeforeSleep Vacuum { get; } = new(options.PgVersion, logger);

    /// <summary>The contents of the configuration and password files when PostgreSQL last took them.</summary>
    public string? AppliedConfiguration { get; set; }

    /// <summary>The start under way is a wake with all files unchanged and applied: parameters, passwords and declarations stand.</summary>
    public bool IsUnchanged { get; private set; }

    /// <summary>Whether cache warming had nothing left to fetch when PostgreSQL stopped.</summary>
    public bool IsWarm { get; set; }

    /// <summary>The load history's minute in which the database fell asleep, until the next run takes it.</summary>
    public MinuteBuilder? SleptMinute { get; set; }

    public void Starting()
    {
        _starting = ConfigurationFiles.Read(options);
        IsUnchanged = Control.Phase == SleepPhase.Waking && _starting == _sleptWith
            && status.AdministrationProblem.Length + status.DeclarationProblem.Length == 0;
    }

    public void Started(StageClock clock)
    {
        AppliedConfiguration = _starting;
        if (_wake is var (reason, at))
        {
            var took = Stopwatch.GetElapsedTime(at);
            metrics.WakeSeconds.Observe(took.TotalSeconds);
            logger.Awake(reason, status.PostgresPid, status.Epoch, (long)took.TotalMilliseconds, clock.ToString());
        }

        _wake = null;
        StayAwake();
    }

    /// <summary>Ends the sleep cycle, so that any following start is an ordinary one.</summary>
    public void StayAwake()
    {
        Control.Enter(SleepPhase.Awake);
        Control.Vdl = 0;
        Control.KeptAwakeBy = null;
        links.KeepLogins(null);
    }

    /// <summary>Keeps what the gateways need during the sleep.</summary>
    /// <param name="logins">The roles' logins, read after the last session had ended.</param>
    /// <param name="configuration"><see cref="AppliedConfiguration"/> as it was before the logins were read.</param>
    public void Remember(Logins logins, string? configuration)
    {
        links.KeepLogins(logins);
        _sleptWith = configuration;
    }

    /// <summary>Sleeps until there is a reason to start PostgreSQL.</summary>
    /// <param name="epoch">The highest epoch that this writer has asked for.</param>
    /// <param name="stop">Ends the sleep with an exception.</param>
    /// <exception cref="FencedException">Another primary has the volume.</exception>
    public async Task SleepAsync(IReadOnlyList<ISegment> segments, ulong epoch, CancellationToken stop)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var port = new SleepingPort(options, () => links.Settings.ClientAddress, logger);
        var successor = new SuccessorWatch(options, segments, epoch) { WalEnd = Control.Vdl }.RunAsync(ending.Token);
        try
        {
            await port.OpenAsync(ending.Token).ConfigureAwait(false);
            Control.Enter(SleepPhase.Asleep);
            logger.Asleep();
            _ = successor.ContinueWith(_ => Control.Changed.Set(), TaskScheduler.Default);
            await WaitAsync(successor, stop).ConfigureAwait(false);
        }
        finally
        {
            ending.Cancel();
        }

        _wake = await Control.Woken.ConfigureAwait(false);
        metrics.Wakes.Inc();
        Control.Enter(SleepPhase.Waking);
    }

    private async Task WaitAsync(Task<string> successor, CancellationToken stop)
    {
        var memory = new MemoryRelease();
        while (true)
        {
            if (stop.IsCancellationRequested)
            {
                links.Hold(); // for the gateways it sleeps on, without a process
                status.Set(ProcessStates.Stopped);
                stop.ThrowIfCancellationRequested();
            }

            if (successor.IsCompleted)
            {
                Control.Wake(await successor.ConfigureAwait(false));
            }
            else if (!Control.Woken.IsCompleted && ConfigurationFiles.Read(options) != _sleptWith)
            {
                Control.Wake("changed configuration");
            }

            if (Control.Woken.IsCompleted)
            {
                return;
            }

            // Memory is not released at once, because a client that comes right after the stop would wait for the garbage collection.
            if (Control.SleepingMs >= LookPeriod.TotalMilliseconds / 2)
            {
                memory.Run();
            }

            await Control.Changed.WaitAsync(LookPeriod, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
