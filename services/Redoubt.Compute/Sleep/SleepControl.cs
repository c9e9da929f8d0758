using System.Diagnostics;
using Redoubt.Compute.Gateways;
using Redoubt.Control.Status;

namespace Redoubt.Compute.Sleep;

/// <summary>Holds the requests to sleep and to wake, and the sleep's state for the status. Thread-safe.</summary>
public sealed class SleepControl
{
    private const int RequestLapsesMs = 10_000;

    /// <summary>A wake that takes longer than this is reported like an ordinary start.</summary>
    private static readonly TimeSpan UsualWake = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private TaskCompletionSource<(string, long)> _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile SleepPhase _phase;
    private long _phaseBegan;
    private long _requestedUntil;

    public string? KeptAwakeBy { get; internal set; }

    /// <summary>Where the log ended when PostgreSQL stopped; 0 while it is awake.</summary>
    public ulong Vdl { get; internal set; }

    /// <summary>See <see cref="ComputeReport.SleepingMs"/>. It is 0 during a wake.</summary>
    public long? SleepingMs => _phase switch
    {
        SleepPhase.Asleep => (long)InPhase.TotalMilliseconds,
        _ => IsWakingAsUsual ? 0 : null,
    };

    internal SleepPhase Phase => _phase;

    /// <summary>Signalled whenever the loops that watch for sleep and wake should check again.</summary>
    internal Nudge Changed { get; } = new();

    internal bool IsRequested => Environment.TickCount64 < Volatile.Read(ref _requestedUntil);

    /// <summary>Completes with the reason and the <see cref="Stopwatch"/> time of the first wake since <see cref="Rearm"/>.</summary>
    internal Task<(string Reason, long At)> Woken => Volatile.Read(ref _woken).Task;

    private TimeSpan InPhase => Stopwatch.GetElapsedTime(Volatile.Read(ref _phaseBegan));

    private bool IsWakingAsUsual => _phase == SleepPhase.Waking && InPhase < UsualWake;

    /// <summary>Requests a sleep without waiting for the idle time. The request lapses after ten seconds.</summary>
    public void RequestSleep()
    {
        lock (_gate)
        {
            if (_phase is SleepPhase.Awake or SleepPhase.Waking)
            {
                _requestedUntil = Environment.TickCount64 + RequestLapsesMs;
                KeptAwakeBy = null;
            }
        }

        Changed.Set();
    }

    /// <summary>Wakes the primary, or restarts its idle time, and withdraws a request to sleep.</summary>
    public void RequestWake()
    {
        Volatile.Write(ref _requestedUntil, 0);
        Wake("a request");
    }

    /// <summary>The state to report. Falling asleep and waking are no outage, so the state before them stays until they are done.</summary>
    public string Shown(string state) => state switch
    {
        ProcessStates.Sleeping when _phase == SleepPhase.FallingAsleep => ProcessStates.Ready,
        ProcessStates.Recovering when IsWakingAsUsual => ProcessStates.Sleeping,
        _ => state,
    };

    internal void Wake(string reason)
    {
        lock (_gate)
        {
            _woken.TrySetResult((reason, Stopwatch.GetTimestamp()));
        }

        Changed.Set();
    }

    /// <summary>Resets <see cref="Woken"/> for the next wake. Returns true if a wake had been requested.</summary>
    internal bool Rearm()
    {
        lock (_gate)
        {
            if (!_woken.Task.IsCompleted)
            {
                return false;
            }

            _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return true;
        }
    }

    internal void Enter(SleepPhase phase)
    {
        lock (_gate)
        {
            _phaseBegan = Stopwatch.GetTimestamp();
            _phase = phase;
            if (phase == SleepPhase.FallingAsleep)
            {
                _requestedUntil = 0;
                KeptAwakeBy = null;
            }
        }
    }
}
