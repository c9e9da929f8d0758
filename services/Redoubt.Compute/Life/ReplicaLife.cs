using Redoubt.Compute.Architectures;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Copies;
using Redoubt.Compute.Follow;
using Redoubt.Compute.Health;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Pages.Serving;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Sampling;
using Redoubt.Compute.Volume;
using Redoubt.Compute.Warming;
using Redoubt.Control.Peers;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Load.Samples;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>One life of a replica's PostgreSQL: a data directory of absent pages as of the VDL, a hot standby on it, and the log that it replays.</summary>
internal sealed class ReplicaLife(
    ComputeOptions options,
    OsAccount account,
    IReadOnlyList<StorageProcess> processes,
    AgentMetrics metrics,
    AgentStatus status,
    ServerSettings settings,
    StandbyMinimums minimums,
    bool isAgain,
    ILogger logger,
    ILogger serverLog) : IAsyncDisposable
{
    private const int AskAgainMs = 500;

    /// <summary>So little WAL since the start or the last checkpoint has made too few pages dirty to ask the primary for another.</summary>
    private const ulong LittleLog = 1 << 20;
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan CheckpointPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ReadyPause = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan ReplayPatience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ConnectAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SamplesPatience = TimeSpan.FromMilliseconds(200);

    /// <summary>Clients wait: the next primary starts from storage in less.</summary>
    private static readonly TimeSpan PromotionPatience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan KeepDiscarded = TimeSpan.FromMinutes(10);
    private readonly ServerFiles _files = new(options, account);
    private readonly DataDirectory _directory = new(options.PgData, options.PgVersion, account);
    private readonly VolumeWatch _volume = new(options, processes);
    private readonly StageClock _clock = new();
    private readonly GroupRouter _router = new(options.Shape.Groups);
    private readonly ArchitectureGuard _architecture = new(options);
    private PageSource? _source;
    private PageFetcher? _fetcher;
    private StandbyFreeSpace? _freeSpace;
    private SkippedRecords? _skipped;
    private PageServer? _pages;
    private LocalCache? _cache;
    private CacheWarming? _warming;
    private LoadSampler? _sampler;
    private SpilledFiles? _spilled;
    private LogFacts? _facts;
    private AgentStatement? _checkpoints;
    private WalSender? _sender;
    private PostgresServer? _server;
    private ControlState? _control;
    private Lsn _logBegins;
    private ReplicaProgress? _progress;
    private CatalogNames? _names;

    /// <summary>What a change stream's reader does otherwise; null for a replica that serves clients.</summary>
    public IReplicaPurpose? Purpose { get; init; }

    /// <summary>When PostgreSQL answered; 0 before.</summary>
    public long ReadyAt { get; private set; }

    /// <inheritdoc cref="Promotion.Epoch"/>
    public ulong PromotionEpoch { get; private set; }

    /// <inheritdoc cref="ReplicaStart.IsInterim"/>
    public bool IsInterim { get; private set; }

    /// <summary>It has ended only because it must start from a later point.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>Runs until it has to start anew; the result says why.</summary>
    public async Task<string> RunAsync(CancellationToken stop)
    {
        var forked = _volume.KeepToOneHistory().Forked;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var living = LiveAsync(end.Token);
        if (await Task.WhenAny(living, forked).ConfigureAwait(false) == living || stop.IsCancellationRequested)
        {
            return await living.ConfigureAwait(false);
        }

        await end.CancelAsync().ConfigureAwait(false);
        await ((Task)living).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await forked.ConfigureAwait(false);
    }

    private async Task<string> LiveAsync(CancellationToken stop)
    {
        status.Set(ProcessStates.Recovering, "asking storage where the WAL ends");
        ReplicaStart start;
        try
        {
            start = Purpose is not null ? await Purpose.FindStartAsync(_volume, stop).ConfigureAwait(false)
                : options.AsOf is { } moment ? await new PastPoint(_volume, logger).FindAsync(moment, stop).ConfigureAwait(false)
                : await new StartingPoint(_volume, status, isAgain, logger).FindAsync(stop).ConfigureAwait(false);
        }
        catch (OutdatedReplicaException e)
        {
            IsOutdated = true;
            return e.Message;
        }

        (_control, _logBegins, IsInterim) = (start.Control, start.TrueLog, start.IsInterim);
        _clock.End("open");
        status.Epoch = _volume.Epoch;
        if (await _volume.LocateAsync(_control.Lsn.Value, stop).ConfigureAwait(false) is not { } points)
        {
            return "too few copies know where the WAL ends";
        }

        _volume.Begin(points);
        var progress = _progress = new ReplicaProgress(_volume, _control.Lsn, staysThere: options.AsOf is not null || IsInterim);
        status.Replica = progress;
        await MakeDirectoryAsync(stop).ConfigureAwait(false);
        _sender = new WalSender(
            _files.SocketFolder, account,
            receiver => new WalSenderSession(
                receiver, start, options.PgVersion, from => new LogTail(_volume, from, logger), progress, _facts!, PagesOfReplay(),
                minimums, _architecture),
            logger);
        _files.WriteConfiguration(_directory, settings, Parameters());
        status.Set(ProcessStates.Recovering, "starting postgres");
        var switches = Purpose?.Switches(_files, Parameters());
        _server = await PostgresServer.StartAsync(options, account, _files, options.JsonLogs ? serverLog : null, switches, status).ConfigureAwait(false);
        status.PostgresPid = _server.Pid;
        _ = new FreezeWatch(_server, options.PgData, _files.ServerSocket, status, logger).RunAsync();
        await AwaitPostgresAsync(progress, stop).ConfigureAwait(false);
        if (_files.SaysReady)
        {
            _clock.End("postgres");
            await CatchUpAsync(progress, stop).ConfigureAwait(false);
            _clock.End("replay");
            settings.Proven();
            _server.Output.IsServing = true;
            ReadyAt = Environment.TickCount64;
            status.StartedMs = new Dictionary<string, long>(_clock.Stages) { ["total"] = _clock.TotalMs };
            var login = new AgentLogin(_files, options.Port, _names!);
            status.Login = login;
            _checkpoints = new AgentStatement("CHECKPOINT", login, logger);
            status.Set(ProcessStates.Ready);
            Purpose?.Serve(login);
            logger.ReplicaReady(_server.Pid, options.Port, _clock.TotalMs, _clock.ToString());
            _sampler = Purpose is not null ? null : new LoadSampler(
                options, _files, new AgentLogin(_files, options.Port, _names!), settings.InForce, processes, _server.Pid,
                options.IsFollower, logger);
            if (Purpose is null && options.AsOf is null)
            {
                _ = _source!.ConnectAsync(ConnectAfter); // a promotion takes the streams along
            }

            if (options is { WarmsCache: true, AsOf: null })
            {
                var store = new WorkingSetStore(processes, options.Volume, _control.SystemIdentifier, epoch: 0, logger);
                _warming = new CacheWarming(_files.UsageRing, store, new Warmer(_cache!, _fetcher!, metrics.Warming, logger), metrics.Warming, logger);
            }
        }

        return await WatchAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Until it answers, or will not.</summary>
    private async Task AwaitPostgresAsync(ReplicaProgress progress, CancellationToken stop)
    {
        for (long began = Environment.TickCount64, askAt = began; !_files.SaysReady && !_server!.Exited.IsCompleted && !_sender!.Outdated.IsCompleted;)
        {
            long now = Environment.TickCount64;
            if (progress.LacksSubtransactions && now >= askAt)
            {
                // By itself the primary would tell of their end up to 15 s later.
                status.Set(ProcessStates.Recovering, "waiting for the primary's transactions with more than 64 subtransactions to end");
                await _volume.LookAsync(stop, wantsSnapshot: true).ConfigureAwait(false);
                askAt = now + Math.Max(AskAgainMs, (now - began) / 10);
            }

            await Task.WhenAny(_server.Exited, Task.Delay(ReadyPause, stop)).ConfigureAwait(false);
            stop.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Who asked for a replica expects on it what was committed before; when the log comes faster than it is replayed, that is not waited for.</summary>
    private async Task CatchUpAsync(ReplicaProgress progress, CancellationToken stop)
    {
        await _volume.LookAsync(stop).ConfigureAwait(false);
        ulong target = progress.Vdl;
        _ = await Polling.UntilAsync(() => progress.ReplayLsn.Value >= target, ReadyPause, ReplayPatience, stop).ConfigureAwait(false);
    }

    /// <summary>Takes changed parameters and pg_hba.conf; passwords are the primary's.</summary>
    /// <returns>False when it must be tried again.</returns>
    public async Task<bool> ReloadAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (_server is not null && ReadyAt != 0)
            {
                await settings.ChangeAsync(HbaComplaintAsync, cancellationToken).ConfigureAwait(false);
                _files.WriteConfiguration(_directory, settings, Parameters());
                _server.Reload();
            }

            return true;
        }
        catch (Exception e) when (Administration.IsFailure(e))
        {
            logger.AdministrationFailed($"The configuration is not applied yet: {e.Message}");
            return false;
        }

        async Task<RejectedParameter?> HbaComplaintAsync()
        {
            if (options.HbaFile is null)
            {
                return null;
            }

            await using var connection = await new AgentLogin(_files, options.Port, _names!).OpenAsync(cancellationToken).ConfigureAwait(false);
            _files.WriteConfiguration(_directory, settings, Parameters());
            return await Access.HbaCheck.ComplaintAsync(connection, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Ends sessions in order.</summary>
    public async Task StopAsync()
    {
        if (_server is not null)
        {
            status.Set(ProcessStates.Stopping);
            logger.Stopping();
            await (_sampler?.StopAsync(RunEnd.Stopped) ?? Task.CompletedTask).ConfigureAwait(false);
            _server.StopFast();
            await (_warming?.StopAsync() ?? Task.CompletedTask).ConfigureAwait(false);
            await Task.WhenAny(_sampler?.Sent ?? Task.CompletedTask, Task.Delay(SamplesPatience)).ConfigureAwait(false);
            await Task.WhenAny(_server.Exited, Task.Delay(StopPatience)).ConfigureAwait(false);
        }
    }

    public async ValueTask DisposeAsync()
    {
        status.Login = null;
        status.Replica = null;
        status.Cache = null;
        await (_sampler?.DisposeAsync() ?? default).ConfigureAwait(false);
        if (_server is not null)
        {
            _server.Kill();
            await _server.Exited.ConfigureAwait(false);
        }

        if (_sender is not null)
        {
            await _sender.DisposeAsync().ConfigureAwait(false);
        }

        await (_warming?.DisposeAsync() ?? default).ConfigureAwait(false);
        _cache?.Dispose();
        _spilled?.Clear();
        _pages?.Dispose();
        _source?.Dispose();
        _volume.Marks?.Dispose();
        await _volume.DisposeAsync().ConfigureAwait(false);
        _files.RemoveMemory();
        status.PostgresPid = 0;
        ProcessTree.BeginKillIn(options.PgData);
    }

    /// <inheritdoc cref="VolumeWatch.HearsWriteQuorum"/>
    public bool HearsWriteQuorum => _volume.HearsWriteQuorum;

    /// <inheritdoc cref="VolumeWatch.ReachesWriteQuorumAsync"/>
    public Task<bool> ReachesWriteQuorumAsync() => _volume.ReachesWriteQuorumAsync();

    /// <summary>New connections get SQLSTATE 57P03 from now on; sessions go on.</summary>
    public void RefuseClients()
    {
        try
        {
            _files.RefuseClients();
        }
        catch (DirectoryNotFoundException)
        {
            // No PostgreSQL runs yet, or any more.
        }
    }

    /// <summary>Has the primary make a checkpoint, replays it, and makes a restartpoint of it, while both serve.</summary>
    /// <exception cref="OperationCanceledException">That took too long; the promotion then has more to write.</exception>
    public async Task WritePagesAsync(CancellationToken stop)
    {
        if (_checkpoints is not { } checkpoints || _progress!.Vdl < _control!.Lsn.Value + LittleLog)
        {
            return;
        }

        using var limit = stop.WithTimeout(WriteTimeout);
        await _volume.LookAsync(limit.Token).ConfigureAwait(false);
        ulong began = _progress.Vdl;
        for (bool isAsked = false; ; isAsked = true)
        {
            var control = await _volume.ControlAsync(_volume.Vdl, limit.Token).ConfigureAwait(false);
            if (control is not null && control.LastOnlineCheckpointRedo.Value + LittleLog >= began)
            {
                break;
            }

            await _volume.LookAsync(limit.Token, wantsCheckpoint: !isAsked).ConfigureAwait(false);
            await Task.Delay(CheckpointPause, limit.Token).ConfigureAwait(false);
        }

        await CatchUpAsync(_progress, limit.Token).ConfigureAwait(false);
        await checkpoints.RunAsync(limit.Token).ConfigureAwait(false);
    }

    /// <summary>Ends as what a primary can go on with: everything replayed, stopped, and on its files.</summary>
    /// <returns>Null when that does not succeed in time: the next primary opens the volume again, and makes its files anew.</returns>
    public async Task<PromotedVolume?> PromoteAsync(CancellationToken stop)
    {
        if (ReadyAt == 0)
        {
            return null;
        }

        status.Set(ProcessStates.Recovering, "taking the volume from its primary");
        if (IsInterim)
        {
            logger.PromotedCold("it has no checkpoint to replay from");
            return null;
        }

        await using var promotion = new Promotion(options, processes, _volume, metrics, status, logger);
        var replayed = await promotion.RunAsync(_progress!, PromotionPatience, stop).ConfigureAwait(false);
        PromotionEpoch = promotion.Epoch;
        if (replayed is not var (control, checkpoint))
        {
            logger.PromotedCold(options.Terms.IsStandby ? "the cluster is demoted" : "the WAL was not replayed to its end in time");
            return null;
        }

        await (_sampler?.StopAsync(RunEnd.Stopped) ?? Task.CompletedTask).ConfigureAwait(false);
        _server!.StopFast();
        if (await Task.WhenAny(_server.Exited, Task.Delay(PromotionPatience, stop)).ConfigureAwait(false) != _server.Exited)
        {
            logger.PromotedCold("postgres did not stop in time");
            return null;
        }

        Lsn logBegins = _cache!.Leave(_logBegins);
        foreach (var rel in _freeSpace!.Served)
        {
            _directory.ResetFreeSpace(rel, leastBlocks: 0);
        }

        _skipped?.ResetFreeSpace(_directory, options.PgVersion, _cache.Deferred);
        byte[] controlFile = _directory.ReadControl() ?? [];
        if (!control.TryEndRecovery(controlFile, checkpoint))
        {
            logger.PromotedCold("postgres did not write its pages");
            return null;
        }

        _directory.WriteFile("global/pg_control", controlFile);
        File.Delete(Path.Combine(options.PgData, "standby.signal"));
        new CleanStop(options.PgData, options.Volume, options.PgVersion).Leave(logBegins, _facts!, _files.Map);
        var promoted = promotion.TakeVolume();
        promoted.Connections = _source!.TakeConnections();
        return promoted;
    }

    private async Task MakeDirectoryAsync(CancellationToken stop)
    {
        status.Set(ProcessStates.Recovering, "building the data directory");
        _files.Prepare();
        _directory.Map = _files.Map;
        if (_files.SkipMarks is { } path)
        {
            var marks = _volume.Marks = new SkipMarks(path, account, options.PgVersion, _router);
            _skipped = new SkippedRecords(marks, table => _facts!.Holds(table, ulong.MaxValue));
        }

        _source = new PageSource(_volume, options.PageTimeoutMs, metrics.Pages);
        var fetcher = _fetcher = new PageFetcher(_source, freeSpace: null, _router, metrics.Pages);
        _freeSpace = fetcher.Standby;
        var reading = new BootstrapReader(_volume, options.Shape.Groups, fetcher, logger)
        {
            StatisticsSince = ulong.MaxValue,
            OmitsUndecided = true,
        }.ReadAsync(stop);
        _directory.Recreate();
        var data = await reading.ConfigureAwait(false);
        await _architecture.CheckAsync(data, fetcher, logger, stop).ConfigureAwait(false);
        status.Architecture = _architecture.Written;
        _clock.End("read");

        // Unlogged relations have no contents on a standby: PostgreSQL wants their init forks alone.
        _directory.Write(data, new Dictionary<RelFileLocator, byte[]>());
        byte[] controlFile = _control!.MakeStandbyControlFile(options.PgVersion, _control.Lsn);
        _directory.WriteFile("global/pg_control", controlFile);
        _directory.WriteFile("standby.signal", []);
        options.Terms.Hear(TermRecord.Find(data.Files));
        _files.IsolatedCopy = IsolationRecord.IsolatedCopy(options.CopyId, isBranch: false, data.Files);
        Purpose?.Complete(data, _directory, _files);
        await settings.SettleAsync(controlFile, data.Files, stop).ConfigureAwait(false);
        minimums.Begin(_control, data.Prepared.Count, data.Origins.Count, settings.InForce);
        _names = new CatalogNames(options.PgData, fetcher);
        _facts = new LogFacts(_control, data.Forks);
        _spilled = new SpilledFiles(processes, options.Volume, options.Name, (ulong)DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        _spilled.Clear();
        _cache = status.Cache = new LocalCache(_files.ForCache, options, _facts, left: null, _spilled, g => _volume.ReadPoint(g).At, () => _progress?.ReplayLsn ?? Lsn.Invalid, () => MakeRoomAsync(stop), logger);
        _cache.Marks = _volume.Marks;
        _pages = new PageServer(_files.PageSocket, account, fetcher, _cache, metrics.Pages, logger);
        _ = _directory.Left(null); // pages of a life as a primary
        _ = Task.Run(() => _directory.DeleteDiscarded(KeepDiscarded), CancellationToken.None);
        logger.ReplicaBegins(_control.Lsn, _control.LastOnlineCheckpointRedo, data.Forks.Count);
        _clock.End("bootstrap");
    }

    private ReplayPages PagesOfReplay() => new(_cache!.NewFiller(_fetcher!), logger) { Skipped = _skipped };

    /// <summary>PostgreSQL gives up log, and writes what only its shared buffers have, where the primary has made a checkpoint.</summary>
    private async Task MakeRoomAsync(CancellationToken stop)
    {
        if (_checkpoints is { } checkpoints)
        {
            // A stream's reader is short of room throughout a large transaction, and frees its WAL without a checkpoint.
            bool asksPrimary = options.AsOf is null && Purpose is null;
            await _volume.LookAsync(stop, wantsCheckpoint: asksPrimary).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await checkpoints.RunAsync(stop).ConfigureAwait(false);
        }
    }

    /// <summary>The way to the log, and those that may not be smaller than the primary's: PostgreSQL would refuse to answer reads.</summary>
    private IEnumerable<(string Name, string Value)> Parameters()
    {
        yield return ("primary_conninfo", _sender!.ConnectionInfo(options.Name));
        yield return ("hot_standby", "on");
        yield return ("recovery_init_sync_method", "syncfs"); // pgshim skips either, but fsync would open, and so create, every file
        yield return ("allow_in_place_tablespaces", "on"); // all are, and a standby would refuse them
        yield return ("wal_retrieve_retry_interval", "100ms");
        yield return ("wal_receiver_timeout", "60s"); // the user's is for subscriptions; the agent speaks only once a second when nothing is written
        yield return ("wal_receiver_create_temp_slot", "off"); // the agent has no slots, and the walreceiver would never begin
        yield return ("sync_replication_slots", "off");
        yield return ("ignore_invalid_pages", "off"); // a promoted replica goes on with its pages
        foreach (var parameter in minimums.Parameters(settings.InForce))
        {
            yield return parameter;
        }
    }

    private async Task<string> WatchAsync(CancellationToken stop)
    {
        var stopping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = stop.Register(() => stopping.TrySetResult());
        using var watching = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var interim = IsInterim && status.Follow is { } follow ? InterimStandby.WaitUntilOutdatedAsync(_volume, follow, _control!.Lsn, watching.Token) : null;
        await Task.WhenAny(_server!.Exited, _sender!.Outdated, _volume.TooLate, interim ?? stopping.Task).ConfigureAwait(false);
        await watching.CancelAsync().ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();

        if (interim is { IsCompleted: true, IsCanceled: false })
        {
            return await interim.ConfigureAwait(false);
        }

        if (_sender.Outdated.IsCompleted)
        {
            return await _sender.Outdated.ConfigureAwait(false);
        }

        if (_volume.TooLate.IsCompleted)
        {
            return await _volume.TooLate.ConfigureAwait(false);
        }

        int exitStatus = await _server.Exited.ConfigureAwait(false);
        status.LastWords = $"postgres exited with status {exitStatus}{(_server.Output.Reason is { } words ? $" ({words})" : "")}";
        minimums.Died();
        if (ReadyAt == 0)
        {
            settings.Died();
        }

        return status.LastWords;
    }
}
