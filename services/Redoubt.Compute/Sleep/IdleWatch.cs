using System.Diagnostics;
using Redoubt.Compute.Gateways;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Gateway;
using Redoubt.Control.Values;

namespace Redoubt.Compute.Sleep;

/// <summary>
/// Decides when an idle PostgreSQL goes to sleep. It periodically asks the gateways and the server for activity. Once nothing keeps the
/// server awake, it drains the gateways, refuses new clients and checks again. A wake request undoes that at any point.
/// </summary>
/// <param name="obstacle">Returns what in the agent prevents a sleep; null if nothing does.</param>
internal sealed class IdleWatch(
    Sleeper sleeper,
    GatewayService gateways,
    ServerFiles files,
    AgentLogin login,
    int postmaster,
    Func<string?> obstacle,
    Func<CancellationToken, Task> checkpoint)
{
    private const int ShortestPauseMs = 50;
    private const int LongestPauseMs = 5_000;
    private const int DrainDeadlineMs = 1_000;
    private const int DrainTimeoutMs = 5_000;

    /// <summary>How long the backends that the gateways have closed may take to exit.</summary>
    private const int ExitTimeoutMs = 1_000;

    /// <summary>The most pg_hba rules, of all roles together, that fit into one message to a gateway.</summary>
    private const int MaxRules = 200_000;

    private const string ClientsOfGateway = "clients of the gateway were active recently";
    private const string BusySession = "a session of the gateway is busy, is in a transaction or cannot move";
    private const string SilentGateway = "a gateway does not answer";
    private const string Vacuuming = "tables are being vacuumed or analyzed";

    /// <summary>Returns a row if more than 16 MiB of WAL were written since the last checkpoint began.</summary>
    private const string MuchToWrite = "SELECT FROM pg_control_checkpoint() WHERE pg_current_wal_lsn() - redo_lsn > 16777216";

    /// <summary>The first check after a wake is delayed, so that the first statements have the CPU to themselves.</summary>
    private static readonly TimeSpan AfterWake = TimeSpan.FromMilliseconds(250);

    private readonly SleepControl _control = sleeper.Control;
    private readonly GatewayLinks _links = sleeper.Links;
    private readonly ServerActivity _activity = new(gateways.Session, files.OwnSessions);

    /// <summary>Orders the refusal of clients against their readmission.</summary>
    private readonly Lock _admission = new();

    /// <summary>When the server was last active, from which the idle time counts.</summary>
    private long _activeAt = Environment.TickCount64;

    /// <summary>What that activity was, as a reason for the status.</summary>
    private string? _activeBy;

    /// <summary>Returns when PostgreSQL is to stop: the gateways are drained, clients are refused, and no session is left.</summary>
    /// <exception cref="OperationCanceledException">Cancelled; clients are admitted as before.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        _control.Rearm();
        if (_links.Connections > 0 && !_control.IsRequested)
        {
            await Task.Delay(AfterWake, cancellation).ConfigureAwait(false);
        }

        while (true)
        {
            if (_control.Rearm())
            {
                NoteActivity(0, "it was asked to stay awake recently");
            }

            bool isRequested = _control.IsRequested;
            long? after = _links.Settings is { Gateways.Count: > 0 } settings ? settings.SleepAfterMs : null;
            string? reason = null;
            try
            {
                await gateways.TellConnectionsAsync(cancellation).ConfigureAwait(false);
                if (isRequested || after is not null)
                {
                    reason = await TryAsync(isRequested, after ?? 0, cancellation).ConfigureAwait(false);
                    if (reason is null)
                    {
                        return;
                    }
                }
            }
            catch (Exception e) when (KeptSession.IsFailure(e))
            {
                reason = $"PostgreSQL cannot be asked: {e.Message}";
            }

            // If a request to sleep has arrived during this check, the reason found does not apply to it.
            bool isWanted = isRequested || (after is not null && !_control.IsRequested);
            _control.KeptAwakeBy = isWanted && reason is { Length: > 0 } ? reason : null;
            long left = (after ?? 0) - (Environment.TickCount64 - _activeAt);
            long pause = after switch
            {
                _ when isRequested => ShortestPauseMs,
                null => LongestPauseMs,
                { } ms => left > 0 ? Math.Min(left, Period(ms)) : Period(ms),
            };
            await _control.Changed.WaitAsync(TimeSpan.FromMilliseconds(pause), cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>The time between two checks: a fifth of the idle time, within limits.</summary>
    private static long Period(long sleepAfterMs) => Math.Clamp(sleepAfterMs / 5, ShortestPauseMs, LongestPauseMs);

    private void NoteActivity(long agoMs, string by)
    {
        long at = Environment.TickCount64 - Math.Max(0, agoMs);
        if (at >= _activeAt)
        {
            _activeAt = at;
            _activeBy = by;
        }
    }

    /// <returns>Null if PostgreSQL is to stop. Otherwise the reason why not, which is empty if the idle time is merely not over.</returns>
    private async Task<string?> TryAsync(bool isRequested, long afterMs, CancellationToken cancellation)
    {
        if (await LookAsync(isRequested, afterMs, cancellation).ConfigureAwait(false) is { } reason)
        {
            return reason;
        }

        if (await ScheduledJobs.FindAsync(gateways.Session, login, cancellation).ConfigureAwait(false) is { } jobs)
        {
            return jobs;
        }

        if (await sleeper.Vacuum.FindAsync(gateways.Session, login, cancellation).ConfigureAwait(false))
        {
            _control.KeptAwakeBy = Vacuuming;
            if (await sleeper.Vacuum.RunAsync(gateways.Session, login, cancellation).ConfigureAwait(false))
            {
                _control.Changed.Set();
            }

            return Vacuuming;
        }

        if (sleeper.Vacuum.AwaitsAutovacuum is { } database)
        {
            return $"database {UserText.Quote(database)} waits for autovacuum to prevent wraparound";
        }

        // A client that arrives during the stop must wait for the shutdown checkpoint. An ordinary checkpoint first keeps that one short.
        if ((await gateways.Session.QueryAsync(MuchToWrite, cancellation).ConfigureAwait(false))[0].Count > 0)
        {
            await checkpoint(cancellation).ConfigureAwait(false);
            if (await LookAsync(isRequested, afterMs, cancellation).ConfigureAwait(false) is { } meanwhile)
            {
                return meanwhile;
            }
        }

        return await CloseUnlessWokenAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Asks the gateways, then PostgreSQL, then the agent for a reason to stay awake. Returns null if there is none.</summary>
    private async Task<string?> LookAsync(bool isRequested, long afterMs, CancellationToken cancellation)
    {
        var answers = await _links.AskActivityAsync(cancellation).ConfigureAwait(false);
        var known = answers.OfType<ActivityAnswer>().ToList();
        if (known.Count == 0 || known.Count < answers.Length)
        {
            string problem = answers.Length == 0 ? "no gateway is linked" : SilentGateway;
            return _links.Settings.Gateways.Count == 0 ? "there is no gateway to wake it" : problem;
        }

        int busy = known.Sum(answer => answer.Busy);
        long idleMs = busy > 0 ? 0 : known.Min(answer => answer.IdleMs);
        NoteActivity(idleMs, ClientsOfGateway);
        if (busy > 0 || (!isRequested && idleMs < Period(afterMs)))
        {
            return busy > 0 ? BusySession : ClientsOfGateway;
        }

        string? reason = await _activity.LookAsync(known.SelectMany(a => a.Backends ?? []).ToHashSet(), cancellation).ConfigureAwait(false);
        if (_activity.HadSessions || reason is not (null or ServerActivity.Autovacuum))
        {
            // PostgreSQL's count of sessions includes those of the gateways, so recent gateway activity gets the blame first.
            string direct = _activity.IsFirstLook ? "" : "a client connected recently";
            NoteActivity(0, idleMs <= 3 * Period(afterMs) ? ClientsOfGateway : direct);
        }

        return reason ?? obstacle() ?? (isRequested || Environment.TickCount64 - _activeAt >= afterMs ? null : _activeBy ?? "");
    }

    /// <summary>Runs <see cref="CloseAsync"/>, and undoes it if it finds a reason to stay awake or a wake is requested.</summary>
    private async Task<string?> CloseUnlessWokenAsync(CancellationToken cancellation)
    {
        using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var woken = _control.Woken;
        if (woken.IsCompleted)
        {
            return ClientsOfGateway;
        }

        var closing = CloseAsync(giveUp.Token);
        string? reason = ClientsOfGateway;
        try
        {
            if (await Task.WhenAny(closing, woken).ConfigureAwait(false) == closing)
            {
                reason = await closing.ConfigureAwait(false) ?? (woken.IsCompleted ? ClientsOfGateway : null);
            }

            return reason;
        }
        finally
        {
            if (reason is not null)
            {
                // Clients are admitted again before the wait, because cancelling a statement takes a while. The cancellation under the lock
                // keeps CloseAsync from refusing them again.
                lock (_admission)
                {
                    giveUp.Cancel();
                    files.AdmitClients();
                }

                _links.Release();
                await ((Task)closing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Drains the gateways, refuses new clients, and repeats the checks. Returns null if PostgreSQL may stop.</summary>
    private async Task<string?> CloseAsync(CancellationToken cancellation)
    {
        string? configuration = sleeper.AppliedConfiguration;
        var answers = await _links.DrainAsync(DrainDeadlineMs, force: false, DrainTimeoutMs, cancellation).ConfigureAwait(false);
        if (answers.Length == 0 || answers.Contains(null))
        {
            return SilentGateway;
        }

        if (answers.Sum(answer => answer!.Remaining) > 0)
        {
            return BusySession;
        }

        lock (_admission)
        {
            cancellation.ThrowIfCancellationRequested();
            files.RefuseClients();
        }

        if (await WaitUntilEmptyAsync(cancellation).ConfigureAwait(false) is { } reason)
        {
            return reason;
        }

        // A client may have scheduled a job since the last check.
        if (await ScheduledJobs.FindAsync(gateways.Session, login, cancellation).ConfigureAwait(false) is { } jobs)
        {
            return jobs;
        }

        // The check for due tables is repeated, because an idle backend reports its changes up to ten seconds late, or when it exits.
        if (await sleeper.Vacuum.FindAsync(gateways.Session, login, cancellation).ConfigureAwait(false))
        {
            _control.Changed.Set();
            return Vacuuming;
        }

        var logins = await gateways.Logins.ReadAllAsync(cancellation).ConfigureAwait(false);
        if (logins.Roles.Sum(role => 2L + role.Rules.Count) > MaxRules)
        {
            return "there are too many roles for a gateway to keep their logins";
        }

        sleeper.Remember(logins, configuration);
        return null;
    }

    /// <summary>
    /// Waits briefly for the remaining sessions to end, and returns the reason if some stay. New connections are refused by now, so no
    /// session can be added.
    /// </summary>
    private async Task<string?> WaitUntilEmptyAsync(CancellationToken cancellation)
    {
        var nobody = new HashSet<int>();
        for (long began = Stopwatch.GetTimestamp(), pause = 2; ; pause = Math.Min(2 * pause, ShortestPauseMs))
        {
            string? reason = await _activity.LookAsync(nobody, cancellation).ConfigureAwait(false)
                ?? (_activity.HasUnseenChild(postmaster) ? "a client is logging in directly" : null);
            if (reason is null || Stopwatch.GetElapsedTime(began).TotalMilliseconds > ExitTimeoutMs)
            {
                return reason;
            }

            await Task.Delay((int)pause, cancellation).ConfigureAwait(false);
        }
    }
}
