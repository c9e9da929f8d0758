using Npgsql;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Gateways;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Volume;
using Redoubt.Load.Samples;

namespace Redoubt.Compute.Sampling;

/// <summary>Samples the sessions of one run of PostgreSQL once a second (docs/internals/load-history.md).</summary>
internal sealed class LoadSampler : IAsyncDisposable
{
    private const int SendBusySeconds = 3, SendIdleSeconds = 15, LongestPauseSeconds = 30, FailuresBeforeWarning = 5;
    private readonly ServerFiles _files;
    private readonly AgentLogin _login;
    private readonly LoadSender _sender;
    private readonly CounterReader _counters;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private readonly bool _hasWoken;

    /// <summary>The kinds of session to try, in turn: true for a WAL sender, false for an ordinary one.</summary>
    private readonly Queue<bool> _kinds = [];

    private Run _run;
    private MinuteBuilder _minute;
    private SamplingSession? _session;
    private Task? _sent;
    private int _failures;
    private long _second, _connectAt, _sentAt;
    private bool _hasNews = true, _wasActive, _wasFull;

    /// <summary>Begins to sample, or to tell storage that sampling is off.</summary>
    /// <remarks>A wake passes the <see cref="LastMinute"/> before its sleep, so that many wakes in a minute make one file.</remarks>
    public LoadSampler(
        ComputeOptions options, ServerFiles files, AgentLogin login, IReadOnlyDictionary<string, string> parameters,
        IReadOnlyList<StorageProcess> storage, int postmaster, bool isPrimary, ILogger logger, MinuteBuilder? slept = null)
    {
        _files = files;
        _login = login;
        _logger = logger;
        _sender = new LoadSender(storage, options.Volume, logger);
        _counters = new CounterReader(postmaster);
        _second = DateTimeOffset.UtcNow.ToUnixTimeSeconds() - 1;
        _run = new Run(options.Name, NewId(), _second + 1, isPrimary, (int)options.LoadHistory.TotalMinutes);
        _minute = new MinuteBuilder(_run, _run.Began / 60);
        _hasWoken = slept is not null;
        if (slept is { HasSamples: true } && slept.Number == _minute.Number)
        {
            _run = slept.Run;
            _minute = slept;
            _second = Math.Max(_second, (slept.Number * 60) + slept.EndSecond - 1);
            slept.Limits |= SampleLimits.Woke;
        }

        if (options.LoadHistory == TimeSpan.Zero)
        {
            _running = Task.CompletedTask;
            _sent = isPrimary ? End(RunEnd.Off) : Task.CompletedTask;
            return;
        }

        if (Setting("max_wal_senders", 10) > SamplingSession.SpareWalSenders)
        {
            _kinds.Enqueue(true);
        }

        if (Setting("max_connections", 100) > 2 * SamplingSession.SpareConnections)
        {
            _kinds.Enqueue(false);
        }

        _running = Task.Run(() => RunAsync(_stopping.Token));

        int Setting(string name, int usual) =>
            !parameters.TryGetValue(name, out string? text) ? usual : int.TryParse(text, out int number) ? number : 0;
    }

    /// <summary>Completes when the copies have been offered the last minute; see <see cref="StopAsync"/>.</summary>
    public Task Sent => _sent ?? Task.CompletedTask;

    /// <summary>The minute in which sampling has stopped.</summary>
    public MinuteBuilder LastMinute => _minute;

    /// <summary>Closes the session and begins to send the last minute. Only the first call counts.</summary>
    public async Task StopAsync(RunEnd end)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A wake that was over before its first sample counts as part of the sleep.
        _sent ??= _hasWoken && _sentAt == 0 && end == RunEnd.Asleep ? Task.CompletedTask : End(end);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync(RunEnd.None).ConfigureAwait(false);
        _stopping.Dispose();
    }

    private static ulong NewId() => (ulong)Random.Shared.NextInt64();

    private Task End(RunEnd end)
    {
        if (end != RunEnd.None)
        {
            _minute.EndSecond = (int)Math.Clamp(_second + 1 - (_minute.Number * 60), 0, 60);
        }

        var last = _minute.Build() with { End = end };
        return Task.Run(() => _sender.SendAsync(last));
    }

    private async Task RunAsync(CancellationToken stop)
    {
        // Not at the start of the second, when scheduled jobs begin. The first statements after a wake have the processor to themselves.
        int phaseMs = Random.Shared.Next(100, 500);
        try
        {
            await Task.Delay(250, stop).ConfigureAwait(false);
            while (true)
            {
                await Task.Delay(1000 - ((DateTimeOffset.UtcNow.Millisecond + 1000 - phaseMs) % 1000), stop).ConfigureAwait(false);
                if (Advance(DateTimeOffset.UtcNow.ToUnixTimeSeconds()))
                {
                    await TrySampleAsync(stop).ConfigureAwait(false);
                    if (_second - _sentAt >= (_hasNews ? SendBusySeconds : SendIdleSeconds))
                    {
                        _sentAt = _second;
                        _hasNews = false;
                        _sender.SendPart(_minute.Build());
                    }
                }
            }
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            _logger.SamplingFailed(e.Message);
        }
        finally
        {
            Close();
        }
    }

    /// <returns>False if that second has been sampled already.</returns>
    private bool Advance(long second)
    {
        bool wentBack = second < _second - 1;
        if (second <= _second && !wentBack)
        {
            return false;
        }

        if (wentBack || second / 60 != _minute.Number)
        {
            _ = _sender.SendAsync(_minute.Build());
            _run = wentBack ? _run with { Id = NewId(), Began = second } : _run;
            _minute = new MinuteBuilder(_run, second / 60);
            _sentAt = second - 1;
            _hasNews = false;
            _connectAt = wentBack ? 0 : _connectAt;
        }

        _second = second;
        return true;
    }

    private async Task TrySampleAsync(CancellationToken stop)
    {
        try
        {
            if (_kinds.Count == 0)
            {
                _minute.Limits |= SampleLimits.NoSlot;
            }
            else if (_session is not null)
            {
                await SampleAsync(_session, stop).ConfigureAwait(false);
            }
            else if (_second >= _connectAt)
            {
                _session = await SamplingSession.OpenAsync(_files, _login, _kinds.Peek(), stop).ConfigureAwait(false);

                // The time is read again, because a login can wait long while its database is copied.
                Advance(DateTimeOffset.UtcNow.ToUnixTimeSeconds());
                await SampleAsync(_session, stop).ConfigureAwait(false);
            }
        }
        catch (Npgsql.PostgresException e) when (e.SqlState == PostgresErrorCodes.TooManyConnections)
        {
            GiveUpSlot();
        }
        catch (Exception e) when (KeptSession.IsFailure(e))
        {
            Pause();
            if (_failures == FailuresBeforeWarning)
            {
                _logger.SamplingFailed(e.Message);
            }
        }
    }

    private async Task SampleAsync(SamplingSession session, CancellationToken stop)
    {
        var (rows, hasRoom, lacksQueryIds) = await session.SampleAsync(stop).ConfigureAwait(false);
        bool isActive = await _minute.AddAsync((int)(_second % 60), rows, session, stop).ConfigureAwait(false);

        // The first idle sample is news too, because it shows that the activity has ended.
        _hasNews |= isActive || _wasActive;
        _wasActive = isActive;
        _minute.Limits |= lacksQueryIds ? SampleLimits.NoQueryIds : SampleLimits.None;
        if (!hasRoom)
        {
            GiveUpSlot();
            return;
        }

        _failures = 0;
        if (rows.Exists(MayWaitForSessions) && await session.IsInTheWayAsync(stop).ConfigureAwait(false))
        {
            Close();
        }
        else if (await _counters.ReadIfDueAsync(session, (int)(_second % 60), isActive, stop).ConfigureAwait(false) is { } reading)
        {
            bool isFull = reading.Connections >= reading.ConnectionLimit;
            _hasNews |= isFull != _wasFull;
            _wasFull = isFull;
            _minute.Readings.Add(reading);
        }
    }

    /// <summary>Such a wait has no event (CountOtherDBBackends, procarray.c), and a function may rename a database too.</summary>
    private bool MayWaitForSessions(SessionRow row) => row is { Type: "client backend", WaitType: null }
        && (row.IsUntracked || (row.IsLong && _second % 3 == 0) || row.Query.Contains("database", StringComparison.OrdinalIgnoreCase));

    private void GiveUpSlot()
    {
        _kinds.Enqueue(_kinds.Dequeue());
        _minute.Limits |= _failures > 0 ? SampleLimits.NoSlot : SampleLimits.None;
        Pause();
    }

    private void Pause()
    {
        Close();
        _connectAt = _second + Math.Min(LongestPauseSeconds, 1 << Math.Min(_failures++, 5));
    }

    private void Close()
    {
        _session?.Dispose();
        _session = null;
    }
}
