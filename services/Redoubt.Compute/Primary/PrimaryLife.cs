using System.Diagnostics;
using Redoubt.Compute.Architectures;
using Redoubt.Compute.Branches;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Collations;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Copies;
using Redoubt.Compute.Gateways;
using Redoubt.Compute.Imports;
using Redoubt.Compute.Life;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Pages.Serving;
using Redoubt.Compute.Physical;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Sampling;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Sleep;
using Redoubt.Compute.Upgrades;
using Redoubt.Compute.Volume;
using Redoubt.Compute.Warming;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Load.Samples;
using Redoubt.Migration.Logical;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>
/// One life of PostgreSQL on an opened volume: import when it is new, bootstrap, run, and end. Whatever happens, nothing that was not on a write quorum
/// is ever reported to PostgreSQL as flushed.
/// </summary>
internal sealed class PrimaryLife(
    ComputeOptions options,
    OsAccount account,
    OpenedVolume volume,
    IReadOnlyList<GrpcSegment> segments,
    AgentMetrics metrics,
    AgentStatus status,
    ServerSettings settings,
    SubscriptionHold hold,
    PendingScripts scripts,
    PhysicalOrders physical,
    UpgradeProgress upgrade,
    Sleeper sleeper,
    StageClock clock,
    ILogger logger,
    ILogger serverLog) : IAsyncDisposable
{
    private static readonly TimeSpan ReadyPause = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan PatienceWithoutQuorum = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AnnounceTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CheckpointPatience = TimeSpan.FromSeconds(3);

    /// <summary>The list is saved while PostgreSQL stops. Any longer wait is a switchover's downtime.</summary>
    private static readonly TimeSpan WorkingSetWait = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan KeepDiscarded = TimeSpan.FromMinutes(10);

    /// <summary>Libraries seldom change during a sleep, so a brief wake does without the check. So does a branch, which starts for a waiting client.</summary>
    private static readonly TimeSpan CollationsAfterWake = TimeSpan.FromSeconds(10);

    /// <summary>The check logs in to every database, and all clients are reconnecting.</summary>
    private static readonly TimeSpan CollationsAfterPromotion = TimeSpan.FromSeconds(1);

    /// <summary>The log that PostgreSQL starts with.</summary>
    /// <param name="First">Where it begins in the files.</param>
    /// <param name="Last">Start of its last record, a shutdown checkpoint.</param>
    /// <param name="End">End of that: where PostgreSQL goes on.</param>
    private readonly record struct LogBegin(Lsn First, Lsn Last, Lsn End);

    private readonly ServerFiles _files = new(options, account);
    private readonly DataDirectory _directory = new(options.PgData, options.PgVersion, account);
    private readonly GroupRouter _router = new(options.Shape.Groups);
    private readonly ArchitectureGuard _architecture = new(options);
    private readonly TaskCompletionSource _fenced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Exception> _broken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string> _leaseLost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PromotedVolume? _promoted;
    private VolumeWriter? _writer;
    private PageServer? _pages;
    private LocalCache? _cache;
    private Warmer? _warmer;
    private CacheWarming? _warming;
    private LoadSampler? _sampler;
    private LogFacts? _facts;
    private ChangedPages? _changed;
    private LeftPages? _left;
    private bool _isFollowed;
    private PageSource? _source;
    private PostgresServer? _server;
    private LogPage? _page;
    private LogFollower? _follower;
    private CatalogNames? _names;
    private readonly CleanStop _cleanStop = new(options.PgData, options.Volume, options.PgVersion);
    private LogBeforeBootstrap? _earlier;
    private IReadOnlyList<Lsn> _slotsLog = [];
    private Lsn _logBegins;
    private Administration? _administration;
    private AgentStatement? _checkpoints;
    private readonly CancellationTokenSource _serving = new();
    private ReplicasNeeds? _needs;
    private Task _background = Task.CompletedTask;
    private IReadOnlyCollection<RelFileLocator> _unlogged = [];
    private GatewayService? _gateways;
    private readonly CancellationTokenSource _watchingIdle = new();
    private Task _idle = new TaskCompletionSource().Task;

    /// <summary>It goes on after a sleep with the same directory and configuration.</summary>
    private bool _isResumed;

    /// <summary>When PostgreSQL became ready; 0 before.</summary>
    public long ReadyAt { get; private set; }

    /// <inheritdoc cref="VolumeWriter.LostWal"/>
    public DroppedWal? LostWal => _writer?.LostWal;

    private bool IsWake => status.Sleep.Phase == SleepPhase.Waking;

    private bool IsClosedAtFirst => _administration!.ComesFirst || _needs!.ComeFirst;

    /// <summary>Runs until PostgreSQL ends or <paramref name="stop"/> asks for the end.</summary>
    /// <param name="promoted">Has the volume's running writer, which is this run's from now on; null: the volume was just opened.</param>
    /// <param name="stop">Asks for the end.</param>
    public async Task<LifeEnd> RunAsync(PromotedVolume? promoted, CancellationToken stop)
    {
        _promoted = promoted;
        _writer = promoted?.Writer ?? VolumeWriters.Create(volume, segments, options, metrics, logger);
        _writer.Fenced = OnFenced;
        _writer.CheckpointAsked = () => _ = WriteCheckpointAsync(stop);
        _writer.Broken = e => _broken.TrySetResult(e);
        _writer.LeaseMoved = until => _page?.SetLease(until);
        _writer.RoomChanged = SetRoom;
        _writer.LeaseLost = reason => _leaseLost.TrySetResult(reason);
        promoted?.ForwardFailure();
        status.Writer = _writer;
        if (promoted is not null && !_writer.MayGrow)
        {
            SetRoom(false);
        }

        // The bootstrap would wait for ever for copies that lack the WAL, or that obey a newer writer.
        using var bootstrap = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _ = _broken.Task.ContinueWith(_ => LostWal is null ? Task.CompletedTask : bootstrap.CancelAsync(), TaskScheduler.Default);
        _ = _fenced.Task.ContinueWith(_ => bootstrap.CancelAsync(), TaskScheduler.Default);
        try
        {
            if (promoted is null)
            {
                _writer.Start();
            }

            if (volume.IsNew)
            {
                await ImportAsync(stop).ConfigureAwait(false);
            }
            else
            {
                options.Creation.Record();
            }

            if (await BootstrapAsync(bootstrap.Token).ConfigureAwait(false) is not var (router, control, begin))
            {
                return options.Inspects ? throw new InvalidOperationException("the cluster was being imported then") : LifeEnd.Held;
            }

            PrepareServer(router, control, begin);
            if (options.Inspects)
            {
                return await InspectAsync(begin, stop).ConfigureAwait(false);
            }

            if (upgrade.NeedsClosedStart)
            {
                return await FinishUpgradeAsync(begin, stop).ConfigureAwait(false);
            }

            if (hold.IsDue && await HoldAsync(stop).ConfigureAwait(false) is { } held)
            {
                return held;
            }

            if (scripts.Due.Count > 0)
            {
                return await RunScriptsAsync(stop).ConfigureAwait(false);
            }

            await StartServerAsync(begin, stop).ConfigureAwait(false);
            if (ReadyAt != 0 && options.WarmsCache)
            {
                var store = new WorkingSetStore([.. segments.Select(s => s.Process).Distinct()], options.Volume, control.SystemIdentifier, volume.Epoch, logger);
                _warming = new CacheWarming(
                    _files.UsageRing, store, _warmer!, metrics.Warming, logger, _isResumed && sleeper.IsWarm, promoted is not null);
            }

            var ended = await WatchAsync(stop).ConfigureAwait(false);
            _isFollowed = ended is LifeEnd.Died or LifeEnd.Isolated or LifeEnd.Broken;
            return ended;
        }
        catch (FencedException)
        {
            return LifeEnd.Fenced;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return await StopAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_fenced.Task.IsCompleted)
        {
            return LifeEnd.Fenced;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException && LostWal is { } lost)
        {
            logger.LogBroken(lost.Problem);
            status.Set(ProcessStates.Failed, lost.Problem);
            return LifeEnd.Broken;
        }
    }

    /// <summary>Takes changed parameters, pg_hba.conf and passwords.</summary>
    /// <returns>False when it must be tried again.</returns>
    public async Task<bool> ReloadAsync(CancellationToken cancellationToken)
    {
        if (_server is null || ReadyAt == 0 || status.State == ProcessStates.Sleeping)
        {
            return true;
        }

        string configuration = ConfigurationWatch.Read(options);
        bool isDone = await _administration!.ReloadAsync(_server, cancellationToken).ConfigureAwait(false);
        ApplyLoginPolicy();
        if (!_server.Exited.IsCompleted && status.AdministrationProblem.Length == 0)
        {
            sleeper.AppliedConfiguration = configuration;
            if (status.Parameters.Rejected.Count == 0)
            {
                _gateways!.Logins.NoteLoad();
            }
        }

        return isDone;
    }

    public async ValueTask DisposeAsync()
    {
        status.Login = null;
        _gateways?.Dispose();
        await (_sampler?.DisposeAsync() ?? default).ConfigureAwait(false);
        await EndIdleWatchAsync().ConfigureAwait(false);
        _watchingIdle.Dispose();
        await EndServingAsync().ConfigureAwait(false);
        _serving.Dispose();
        if (_earlier is not null)
        {
            await _earlier.DisposeAsync().ConfigureAwait(false);
        }

        if (_server is not null)
        {
            _server.Kill();
            await _server.Exited.ConfigureAwait(false);
        }

        if (_administration is not null)
        {
            await _administration.DisposeAsync().ConfigureAwait(false);
        }

        await (_warming?.DisposeAsync() ?? default).ConfigureAwait(false);
        _follower?.Dispose();
        status.Cache = null;
        _cache?.Dispose();
        _pages?.Dispose();
        _source?.Dispose();
        _promoted?.Connections?.Dispose();
        status.Gate = null;
        if (_writer is not null)
        {
            status.Writer = null;
            status.EarlierLogBytes += _writer.Streams.Sum(g => g.Sum(s => s.BytesSent));
            await _writer.DisposeAsync().ConfigureAwait(false);
        }

        // Only now: until its threads had ended, the writer let flushes go on and kept the lease there.
        status.LogPage = null;
        _page?.Dispose();
        _left?.Dispose();
        _changed?.Dispose();
        if (_isFollowed)
        {
            _files.Release();
        }
        else
        {
            _files.RemoveMemory();
        }

        status.PostgresPid = 0;
        ProcessTree.BeginKillIn(options.PgData);
    }

    private void ApplyLoginPolicy()
    {
        status.GatewayWarnings = [.. LoginPolicy.Warnings(settings.InForce)];
        sleeper.Links.Policy = LoginPolicy.Of(settings.InForce);
    }

    private async Task EndIdleWatchAsync()
    {
        await _watchingIdle.CancelAsync().ConfigureAwait(false);
        await (ReadyAt == 0 ? Task.CompletedTask : _idle).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task EndServingAsync()
    {
        await _serving.CancelAsync().ConfigureAwait(false);
        await _background.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _needs?.Dispose();
    }

    private void SetRoom(bool mayGrow)
    {
        _page?.SetRoom(mayGrow);
        logger.RoomChanged(mayGrow ? "storage has free space again: tables can grow" : $"{status.WhyFull}: tables cannot grow until it is expanded or data is deleted");
    }

    private Task WriteCheckpointAsync(CancellationToken stop) => _checkpoints?.RunAsync(stop) ?? Task.CompletedTask;

    private void OnFenced(FencedException e)
    {
        // First, so that nobody takes the death of postgres for the reason.
        _fenced.TrySetResult();
        _server?.Kill();
        logger.Fenced(e.Message);
    }

    private async Task ImportAsync(CancellationToken stop)
    {
        status.Set(ProcessStates.Importing, "creating a new cluster with initdb");
        logger.Importing();
        string data = await new InitDb(options, account).RunAsync(stop).ConfigureAwait(false);
        await settings.SettleNewAsync(await File.ReadAllBytesAsync(Path.Combine(data, "global/pg_control"), stop).ConfigureAwait(false), stop).ConfigureAwait(false);
        clock.End("initdb");
        status.Set(ProcessStates.Importing, "shipping the new cluster to storage");
        var importer = new Importer(_writer!, options.PgVersion, _router);
        _architecture.AddTo(importer);
        await importer.ImportAsync(data, stop).ConfigureAwait(false);
        _directory.Discard(Path.GetDirectoryName(data)!);
        clock.End("import");
    }

    /// <returns>Null when the volume has an unfinished physical import, or needs an upgrade.</returns>
    private async Task<(RecordRouter Router, ControlState Control, LogBegin Begin)?> BootstrapAsync(CancellationToken stop)
    {
        status.Set(ProcessStates.Recovering, "building the data directory");
        // What they were writing stands in the shared memory, which is read now.
        ProcessTree.WaitUntilGone(IsWake ? [] : ProcessTree.BeginKillIn(options.PgData));
        var targets = new ReadTargets(_writer!, options.Zone);
        _source = new PageSource(targets, options.PageTimeoutMs, metrics.Pages, _promoted?.Connections);
        var evicted = new EvictedPages();
        var fetcher = new PageFetcher(
            _source,
            new FreeSpaceSource(
                new SegmentReads(new ReadTargets(_writer!, options.Zone), options.PageTimeoutMs, metrics.Pages), options.Shape.Groups),
            evicted,
            _router,
            metrics.Pages);
        _writer!.FixReadFloor();
        var reader = new BootstrapReader(targets, options.Shape.Groups, fetcher, logger);
        var reading = reader.ReadAsync(stop);

        // Disks that were put back can be in the epoch of a life that crashed, and lack what its pages show.
        _files.Prepare(LogPage.AllowsEnd(_files.LogPage, volume.End.Vdl) ? volume.EpochBefore : 0);
        var left = _cleanStop.Take();
        string? old = left is null ? _directory.Recreate() : null;

        var data = await reading.ConfigureAwait(false);
        clock.End("read");
        if (physical.IsUnfinished(data) || upgrade.FindsOldVersion(data))
        {
            return null;
        }

        var control = ControlState.Decode(data.Control.Span);
        var end = volume.End;
        if (!volume.IsNew)
        {
            if (options.Shape.Groups > 1 && control.Lsn.Value < end.Vdl && Counters.Cover(control, end.GroupEnds[0]))
            {
                // The last records are other groups': they did not move the counters.
                control.MoveTo(new Lsn(end.Vdl), new Lsn(end.LastStart));
            }

            if (control.Lsn.Value != end.Vdl)
            {
                throw new InvalidOperationException($"storage's counters are as of {control.Lsn}, but the WAL ends at {new Lsn(end.Vdl)}");
            }
        }

        await _architecture.CheckAsync(data, fetcher, logger, stop).ConfigureAwait(false);
        _files.Prepared = PreparedLoad.Of(data);
        _files.IsolatedCopy = options.Inspects ? Guid.Parse(options.Volume)
            : IsolationRecord.IsolatedCopy(options.CopyId, options.Branch is not null, data.Files);
        _unlogged = [.. data.Forks.Where(f => f.Key.Fork == Fork.Init && f.Value == 0).Select(f => f.Key.Rel)];
        var statistics = KeptStatistics.Find(data.Files, control.LastRecordStart);
        var facts = _facts = new LogFacts(control, data.Forks.Keys);
        var router = new RecordRouter(options.PgVersion, _router, control, facts);
        var records = new AgentRecords(options, _writer, router, control, logger);
        LogBegin begin;
        if (left is { } began && _directory.ReadControl() is { } last && control.IsCleanEnd(last))
        {
            _files.Routine.OmitsStart = IsWake;
            _isResumed = sleeper.IsUnchanged;
            if (!_isResumed)
            {
                HoleProbe.Require(options.PgData);
                await settings.SettleAsync(last, stop).ConfigureAwait(false);
            }

            await Task.Run(() => _directory.CompleteUnlogged(data, () => reader.ReadInitForks(data)), stop).ConfigureAwait(false);
            foreach (var record in RecordsAtStart(data, control))
            {
                await records.AppendAsync(_directory, [record], Timeout.InfiniteTimeSpan, stop).ConfigureAwait(false);
            }

            Lsn first = _directory.LogBegins(began, control.Lsn, control.Timeline);
            begin = new LogBegin(first, control.LastRecordStart, control.Lsn);

            // A replica that was promoted followed the log from the middle of a page on.
            _earlier = new LogBeforeBootstrap(LogOfStorage(), control, first, first, _directory, logger);
            await (IsWake ? Task.CompletedTask : _earlier.FillPageAsync(stop)).ConfigureAwait(false);
            _slotsLog = SlotsAtStart.Put(data.Files, _directory, first);
            logger.GoingOn(control.Lsn);
            clock.End("bootstrap");
        }
        else
        {
            old ??= _directory.Recreate();
            await records.EndDeadTransactionsAsync(data, fetcher, stop).ConfigureAwait(false);
            await records.DropLostSlotsAsync(data, LogOfStorage(), stop).ConfigureAwait(false);
            foreach (var record in RecordsAtStart(data, control))
            {
                records.ShipNext(record);
            }

            begin = await MakeDirectoryAsync(reader, data, records, control, stop).ConfigureAwait(false);

            // With its parent's counters a branch would vacuum, and so copy, tables that it has not changed.
            foreach (var (path, contents) in options.Branch is not null && hold.IsFirstStart ? [] : statistics)
            {
                _directory.WriteFile(path, contents);
            }

            logger.Bootstrapped(data.Forks.Count, begin.First, clock.End("bootstrap"));
        }

        status.Architecture = _architecture.Written;
        _changed = facts.Changed = new ChangedPages(_files.ChangedPages, volume.Epoch);
        var folders = _directory.Left(old is not null && _files.Left is { } memory ? new LeftFolder(old, end.Vdl, _directory.WrittenIn(old), memory.Interrupted) : null);
        _left = fetcher.Left = new LeftPages(folders, options.PgVersion, _changed, facts);
        var spilled = new SpilledFiles(segments.Select(s => s.Process).Distinct(), options.Volume, "", volume.Epoch);
        spilled.Clear();
        _cache = status.Cache = new LocalCache(_files.ForCache, options, facts, evicted, _left, spilled, g => _writer!.PageReadPoint(g).At, () => new Lsn(_writer!.Vdl), () => WriteCheckpointAsync(stop), logger);
        _warmer = new Warmer(_cache, fetcher, metrics.Warming, logger);
        _names = new CatalogNames(options.PgData, fetcher);
        _pages = new PageServer(_files.PageSocket, account, fetcher, _cache, metrics.Pages, logger);
        _ = DeleteDiscardedAsync(_serving.Token);
        return (router, control, begin);
    }

    /// <summary>Each must be applied before the next is asked for.</summary>
    private IEnumerable<MadeRecord> RecordsAtStart(BootstrapData data, ControlState control)
    {
        if (_architecture.Advance(data, control) is { } architecture)
        {
            yield return architecture;
        }

        if (IsolationRecord.Begin(options, data.Files, control) is { } isolated)
        {
            yield return isolated;
        }

        if (hold.Advance(data, control) is { } held)
        {
            yield return held;
        }

        if (scripts.Advance(data.Files, control) is { } ran)
        {
            yield return ran;
        }
    }

    /// <summary>Everything a hole, and a checkpoint of our own making.</summary>
    private async Task<LogBegin> MakeDirectoryAsync(BootstrapReader reader, BootstrapData data, AgentRecords records, ControlState control, CancellationToken stop)
    {
        var initForks = await Task.Run(() => reader.ReadInitForks(data), stop).ConfigureAwait(false);
        _directory.Write(data, initForks);
        var checkpoint = control.MakeShutdownCheckpoint(options.PgVersion, DateTimeOffset.UtcNow);
        _directory.WriteControl(control, checkpoint);
        if (!volume.IsNew)
        {
            _earlier = new LogBeforeBootstrap(LogOfStorage(), control, checkpoint.Start, control.Lsn, _directory, logger);
            await _earlier.FillPageAsync(stop).ConfigureAwait(false);
            _slotsLog = SlotsAtStart.Put(data.Files, _directory, checkpoint.Start);
        }

        await settings.SettleAsync(control.MakeControlFile(options.PgVersion, checkpoint), stop).ConfigureAwait(false);
        records.Ship(new MadeRecord(checkpoint.Start, checkpoint.End, checkpoint.Record));
        return new LogBegin(checkpoint.Start, checkpoint.Start, checkpoint.End);
    }

    private EarlierLog LogOfStorage() =>
        new([.. segments.OrderByDescending(s => _writer!.Scl(s.Group, s.Copy))], options.Shape.Groups, volume.Epoch, options.PgVersion);

    private async Task DeleteDiscardedAsync(CancellationToken stop)
    {
        await Task.Run(() => _directory.DeleteDiscarded(KeepDiscarded), CancellationToken.None).ConfigureAwait(false);
        await Task.Delay(KeepDiscarded, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stop.IsCancellationRequested)
        {
            await Task.Run(() => _directory.DeleteDiscarded(KeepDiscarded), CancellationToken.None).ConfigureAwait(false);
        }
    }

    private void PrepareServer(RecordRouter router, ControlState control, LogBegin begin)
    {
        status.Set(ProcessStates.Recovering, "starting postgres");
        _logBegins = begin.First;
        _page = status.LogPage = new LogPage(_files.LogPage);
        _page.SetLease(Math.Max(1, _writer!.LeaseUntilMs));
        _page.SetFirst(begin.First);
        _earlier?.Keep(_slotsLog, _page);
        _page.SetRoom(_writer.MayGrow);
        var gate = new FlushGate(_page, metrics.Commit);
        status.Gate = gate;
        _follower = new LogFollower(
            _page,
            new LogFiles(Path.Combine(options.PgData, "pg_wal"), control.Timeline),
            _writer!,
            router,
            gate,
            new WalStreamReader(options.PgVersion, begin.End, begin.Last) { PartLength = LogFollower.PartLength });
        _follower.Start();
    }

    /// <summary>Serves a history command over the agent's socket. Nothing is administered, so the data stays as it was.</summary>
    private async Task<LifeEnd> InspectAsync(LogBegin begin, CancellationToken stop)
    {
        _files.WriteConfiguration(_directory, settings);
        var login = new AgentLogin(_files, options.Port, _names!);
        if (await LaunchAsync(stop).ConfigureAwait(false) && await EntersAsync(repairs: true).ConfigureAwait(false))
        {
            await _writer!.WhenDurableAsync(begin.End).WaitAsync(stop).ConfigureAwait(false);
            status.Login = login;
            status.Set(ProcessStates.Ready);
        }

        return await WatchAsync(stop).ConfigureAwait(false);

        async Task<bool> EntersAsync(bool repairs)
        {
            try
            {
                await using var session = await login.OpenAsync(stop).ConfigureAwait(false);
                return true;
            }
            catch (LockedOutException e) when (repairs)
            {
                return await RepairLoginAsync(e, stop).ConfigureAwait(false) && await EntersAsync(repairs: false).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Disables the subscriptions of a copy; null when PostgreSQL refuses, and has to start without their workers.</summary>
    private async Task<LifeEnd?> HoldAsync(CancellationToken stop)
    {
        status.Set(ProcessStates.Recovering, "disabling the subscriptions of this copy");
        _files.WriteConfiguration(_directory, settings);
        var disabling = hold.DisableAsync(_files, _names!, stop);
        if (await Task.WhenAny(disabling, _fenced.Task, _follower!.Ended, _broken.Task, _leaseLost.Task).ConfigureAwait(false) != disabling)
        {
            return _fenced.Task.IsCompleted ? LifeEnd.Fenced : LifeEnd.Broken; // disposing kills it
        }

        _files.HoldFailure = await disabling.ConfigureAwait(false) ? null : hold.Failure;
        return _files.HoldFailure is null ? LifeEnd.Held : null;
    }

    /// <summary>Rebuilds the indexes that an upgrade has named, and records that it is done. Nobody is admitted.</summary>
    private async Task<LifeEnd> FinishUpgradeAsync(LogBegin begin, CancellationToken stop)
    {
        upgrade.Enter(UpgradeStages.Reindexing);
        _files.WriteConfiguration(_directory, settings);
        var lost = Task.WhenAny(_fenced.Task, _broken.Task, _leaseLost.Task);
        var running = RunUpgradedAsync(begin, stop);
        if (await Task.WhenAny(running, lost, _follower!.Ended).ConfigureAwait(false) != running)
        {
            return _follower.Ended is { IsCompleted: true, Result: (LogEnd.Broken, { } error) }
                ? throw new UpgradeFailedException($"The WAL of the new version cannot be stored: {error.Message}", error)
                : Interrupted(); // disposing kills it
        }

        await running.ConfigureAwait(false);
        _follower.Dispose();
        _follower = null;

        // A server that has stopped cleanly has flushed its last record to a quorum.
        var control = ControlState.FromControlFile(options.PgVersion, _directory.ReadControl());
        if (_writer!.Vdl != control.Lsn.Value)
        {
            throw new InvalidOperationException($"PostgreSQL's WAL ends at {control.Lsn}, but storage's at {new Lsn(_writer.Vdl)}");
        }

        var done = upgrade.Completed(upgrade.Record!, control);
        var router = new RecordRouter(options.PgVersion, _router, control, new LogFacts(control, []));
        var appending = new AgentRecords(options, _writer, router, control, logger)
            .AppendAsync(_directory, [KeptFile.Here(control, UpgradeRecord.Path, done.Encode())], Timeout.InfiniteTimeSpan, stop);
        if (await Task.WhenAny(appending, lost).ConfigureAwait(false) != appending)
        {
            return Interrupted();
        }

        await appending.ConfigureAwait(false);
        await _writer.AnnounceVdlAsync(AnnounceTimeout).ConfigureAwait(false);
        upgrade.Finish(done);
        return LifeEnd.Held;

        LifeEnd Interrupted() => _fenced.Task.IsCompleted ? LifeEnd.Fenced : LifeEnd.Broken;
    }

    /// <summary>A rehearsal also starts the server, to prove that it can be. The time of that is not part of the pause.</summary>
    private async Task RunUpgradedAsync(LogBegin begin, CancellationToken stop)
    {
        if (upgrade.Record!.Rebuild is { Count: > 0 } indexes)
        {
            var singleUser = new SingleUser(new ServerProgram(options, account));
            await IndexRebuild.RunAsync(indexes, singleUser, options.PgData, _files.Environment, stop).ConfigureAwait(false);
            upgrade.Count(clock.Began);
        }

        if (options.Upgrade is { Rehearses: true })
        {
            bool isReady = await LaunchAsync(stop).ConfigureAwait(false);
            _server!.StopFast();
            if (await _server.Exited.WaitAsync(stop).ConfigureAwait(false) != 0 || !isReady)
            {
                throw new UpgradeFailedException($"The new version does not run on the upgraded data: {_server.Output.Reason}");
            }
        }

        await _writer!.WhenDurableAsync(begin.End).WaitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Runs a branch's scripts on a server that only the agent reaches, and stops that server.</summary>
    private async Task<LifeEnd> RunScriptsAsync(CancellationToken stop)
    {
        _files.WriteConfiguration(_directory, settings);
        if (!await LaunchAsync(stop).ConfigureAwait(false))
        {
            return await WatchAsync(stop).ConfigureAwait(false);
        }

        settings.Proven(); // a script that crashes the server is no fault of the parameters
        var running = RunAsync();
        if (await Task.WhenAny(running, _fenced.Task, _follower!.Ended, _broken.Task, _leaseLost.Task).ConfigureAwait(false) != running)
        {
            return await WatchAsync(stop).ConfigureAwait(false);
        }

        string? error;
        try
        {
            error = await running.ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or LockedOutException or PageUnavailableException)
        {
            _broken.TrySetResult(new IOException($"the branch's scripts were interrupted, and start again: {e.Message}", e));
            return await WatchAsync(stop).ConfigureAwait(false);
        }

        var end = await ShutDownAsync(Task.CompletedTask, Stopwatch.GetTimestamp(), LifeEnd.Held).ConfigureAwait(false);
        if (end == LifeEnd.Held && error is null)
        {
            scripts.Committed(); // only a clean stop proves that all WAL is on a quorum, whatever a script has set
        }

        status.ScriptError = end == LifeEnd.Fenced ? null : error;
        return end == LifeEnd.Fenced ? end : error is null ? LifeEnd.Held : LifeEnd.ScriptFailed;

        async Task<string?> RunAsync()
        {
            var run = new ScriptRun(options, _files, new AgentLogin(_files, options.Port, _names!), logger);
            try
            {
                status.Set(ProcessStates.Recovering, "running the branch's scripts");
                return await run.RunAsync(scripts.Due, stop).ConfigureAwait(false);
            }
            catch (LockedOutException e)
            {
                await RepairLoginAsync(e, stop).ConfigureAwait(false);
                return await run.RunAsync(scripts.Due, stop).ConfigureAwait(false);
            }
        }
    }

    private async Task StartServerAsync(LogBegin begin, CancellationToken stop)
    {
        var login = new AgentLogin(_files, options.Port, _names!);
        _needs = new ReplicasNeeds(_writer!, volume.ReplicasXmin, new StandbyFeedback(_files.ServerSocket, () => login.Role), login, logger);
        _administration = new Administration(
            new Accounts(options), new Declarations(options, login), login, _files, _directory, settings, status, logger)
        {
            IsApplied = _isResumed,
        };
        _files.WriteConfiguration(_directory, settings);
        ApplyLoginPolicy();
        _gateways = new GatewayService(options, sleeper.Links, _files, account, login, logger);
        if (IsClosedAtFirst)
        {
            _files.RefuseClients();
        }

        if (IsWake)
        {
            clock.End("prepare");
        }

        if (!await LaunchAsync(stop).ConfigureAwait(false))
        {
            return; // the watch sees it
        }

        clock.End("postgres");
        await _writer!.WhenDurableAsync(begin.End).WaitAsync(stop).ConfigureAwait(false);
        options.Creation.Record();
        clock.End("quorum");
        var administered = AdministerAsync(stop);
        if (await Task.WhenAny(administered, _follower!.Ended, _broken.Task, _leaseLost.Task).ConfigureAwait(false) != administered)
        {
            return; // no commit returns any more; the watch sees it
        }

        await administered.ConfigureAwait(false);
        var held = new HeldSubscriptions(hold.Record, login, status, logger);
        await (_isResumed ? Task.CompletedTask : held.LookAsync(stop)).ConfigureAwait(false);
        var standbys = new StandbyWatch(_files, settings, login, status, logger);
        await standbys.LookAsync(stop).ConfigureAwait(false);
        if (!_server!.Exited.IsCompleted)
        {
            settings.Proven();
            _server.Output.IsServing = true;
            ReadyAt = Environment.TickCount64;
            _checkpoints = new AgentStatement("CHECKPOINT", login, logger);
            var snapshots = new AgentStatement(StandbySnapshot.Sql, login, logger);
            _writer.StandbySnapshotAsked = () => _ = snapshots.RunAsync(stop);
            status.StartedMs = new Dictionary<string, long>(clock.Stages) { ["total"] = clock.TotalMs };
            status.Login = new AgentLogin(_files, options.Port, _names!);
            status.PendingRestart = [];
            var remaking = new UnloggedIndexes(_isResumed ? [] : _unlogged, login, logger).RemakeAsync(_serving.Token);
            var collationsAfter = options.Branch is not null || (_isResumed && status.CollationMismatches is not null) ? CollationsAfterWake
                : _promoted is null ? TimeSpan.Zero : CollationsAfterPromotion;
            var import = options.Import.OrderFile is null ? null : new ImportRunner(new ImportHost(
                options, new AgentLogin(_files, options.Port, _names!), _directory, account, settings.InForce, _server.Output,
                report => status.Import = report, logger));

            // A branch does not copy the statistics pages of an upgrade that its parent went through.
            var analyzing = options is { Branch: not null, Upgrade: null } ? Task.CompletedTask
                : new MissingStatistics(upgrade, new AgentLogin(_files, options.Port, _names!), logger).RunAsync(_serving.Token);
            _background = Task.WhenAll(
                analyzing,
                physical.AnswerAsync(status.Login, _serving.Token),
                remaking, _needs.RunAsync(_serving.Token), held.WatchAsync(_serving.Token), standbys.WatchAsync(_serving.Token),
                import?.RunAsync(_serving.Token) ?? Task.CompletedTask,
                new CollationWatch(status.Login, status, logger) { Delay = collationsAfter }.RunAsync(_serving.Token));
            _gateways.Begin(_writer, _page!);
            status.Set(ProcessStates.Ready);
            logger.Ready(_server.Pid, options.Port, volume.Epoch, clock.TotalMs, clock.ToString());
            sleeper.Started(clock);
            _sampler = new LoadSampler(
                options, _files, new AgentLogin(_files, options.Port, _names!), settings.InForce,
                [.. segments.Select(s => s.Process).Distinct()], _server.Pid, isPrimary: true, logger, sleeper.SleptMinute);
            sleeper.SleptMinute = null;
            _idle = new IdleWatch(sleeper, _gateways, _files, login, _server.Pid, Obstacle, WriteCheckpointAsync).RunAsync(_watchingIdle.Token);

            string? Obstacle() => !_writer.HasWriteQuorum ? "storage has no write quorum"
                : import?.IsBusy == true ? "an import or export is under way"
                : !analyzing.IsCompleted ? "tables are being analyzed after an upgrade"
                : remaking.IsCompleted ? null : "unlogged indexes are being rebuilt";
        }
    }

    /// <summary>Starts PostgreSQL and waits until it accepts connections; false when it ends instead.</summary>
    private async Task<bool> LaunchAsync(CancellationToken stop)
    {
        var switches = options.Inspects ? InspectedServer.Switches(options.PgVersion)
            : scripts.Due.Count > 0 || upgrade.IsJob ? ScriptRun.PrivateServer : null;
        var log = options.JsonLogs || options.Inspects ? serverLog : null;
        _server = await PostgresServer.StartAsync(options, account, _files, log, switches, status).ConfigureAwait(false);
        status.PostgresPid = _server.Pid;
        if (_fenced.Task.IsCompleted)
        {
            _server.Kill();
        }

        while (!_files.SaysReady)
        {
            stop.ThrowIfCancellationRequested();
            if (_server.Exited.IsCompleted || _follower!.Ended.IsCompleted)
            {
                return false;
            }

            await Task.WhenAny(_server.Exited, Task.Delay(ReadyPause, stop)).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>What comes before the server is reported ready: passwords, then the declared roles, databases and extensions.</summary>
    private async Task AdministerAsync(CancellationToken stop)
    {
        if (IsClosedAtFirst)
        {
            await LetInAsync(stop).ConfigureAwait(false);
            clock.End("accounts");
        }

        if (!_server!.Exited.IsCompleted && await _administration!.DeclareAsync(stop).ConfigureAwait(false))
        {
            clock.End("declarations");
        }
    }

    /// <summary>Passwords and the replicas' xmin first, then everybody. When no superuser may log in, PostgreSQL is stopped once more to mend that.</summary>
    private async Task LetInAsync(CancellationToken stop)
    {
        try
        {
            await _administration!.EnterAsync(_server!, stop).ConfigureAwait(false);
        }
        catch (LockedOutException e)
        {
            if (!await RepairLoginAsync(e, stop).ConfigureAwait(false))
            {
                return;
            }
        }

        await _needs!.EstablishAsync(stop).ConfigureAwait(false);
        await _administration!.LetInAsync(_server!, stop).ConfigureAwait(false);
    }

    /// <summary>Stops PostgreSQL, lets a superuser log in, and starts it again; false when it ends instead.</summary>
    private async Task<bool> RepairLoginAsync(LockedOutException e, CancellationToken stop)
    {
        logger.LockedOut(e.Message);
        status.Set(ProcessStates.Recovering, e.Message);
        _server!.StopFast();
        await _server.Exited.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            await new LoginRepair(new SingleUser(new ServerProgram(options, account)), options.PgData, _files.Environment, _names!).RunAsync(stop).ConfigureAwait(false);
        }
        catch (PostgresException failed)
        {
            logger.AdministrationFailed(failed.Message); // told in the status too, by what is tried next
        }

        return await LaunchAsync(stop).ConfigureAwait(false);
    }

    private async Task<LifeEnd> WatchAsync(CancellationToken stop)
    {
        var stopping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = stop.Register(() => stopping.TrySetResult());
        var logEnded = _follower!.Ended;
        await Task.WhenAny(_server!.Exited, logEnded, _fenced.Task, stopping.Task, _broken.Task, _leaseLost.Task, _idle).ConfigureAwait(false);
        if (_fenced.Task.IsCompleted || (logEnded.IsCompleted && (await logEnded.ConfigureAwait(false)).End == LogEnd.Fenced))
        {
            return LifeEnd.Fenced;
        }

        if (stop.IsCancellationRequested)
        {
            return await StopAsync().ConfigureAwait(false);
        }

        if (_leaseLost.Task.IsCompleted)
        {
            _server.Kill();
            string reason = await _leaseLost.Task.ConfigureAwait(false);
            logger.Isolated(reason);
            status.Set(ProcessStates.Isolated, reason);
            return LifeEnd.Isolated;
        }

        var error = _broken.Task.IsCompleted ? await _broken.Task.ConfigureAwait(false) : logEnded.IsCompleted ? (await logEnded.ConfigureAwait(false)).Error : null;
        if (error is not null)
        {
            _server.Kill();
            logger.LogBroken(error.Message);
            status.Set(ProcessStates.Failed, error.Message);
            return LifeEnd.Broken;
        }

        if (_idle.IsCompleted && !logEnded.IsCompleted && !_server.Exited.IsCompleted)
        {
            await _idle.ConfigureAwait(false);
            return await FallAsleepAsync().ConfigureAwait(false);
        }

        bool byItself = _server.Exited.IsCompleted;
        _server.Kill();
        int exitStatus = await _server.Exited.ConfigureAwait(false);
        status.LastWords = $"postgres exited with status {exitStatus}{(_server.Output.Reason is { } words ? $" ({words})" : "")}";
        if (byItself && ReadyAt == 0)
        {
            settings.Died();
        }

        return LifeEnd.Died;
    }

    private async Task<LifeEnd> StopAsync()
    {
        if (_server is null)
        {
            return LifeEnd.Stopped;
        }

        if (options.Inspects)
        {
            _server.StopImmediately();
            await Task.WhenAny(_server.Exited, Task.Delay(PatienceWithoutQuorum, CancellationToken.None)).ConfigureAwait(false);
            return LifeEnd.Stopped;
        }

        await EndIdleWatchAsync().ConfigureAwait(false);
        sleeper.Links.Hold(); // the gateways' clients work on during the checkpoint
        status.Set(ProcessStates.Stopping);
        logger.Stopping();
        var savingWorkingSet = _warming?.StopAsync() ?? Task.CompletedTask;
        if (ReadyAt != 0 && _writer!.HasWriteQuorum)
        {
            // While it still serves; what there is to write after its sessions have ended is short then.
            await Task.WhenAny(WriteCheckpointAsync(CancellationToken.None), _fenced.Task, _server.Exited, Task.Delay(CheckpointPatience, CancellationToken.None)).ConfigureAwait(false);
        }

        long began = Stopwatch.GetTimestamp();
        if (ReadyAt != 0)
        {
            await _gateways!.DrainAsync(Task.WhenAny(_fenced.Task, _server.Exited)).ConfigureAwait(false);
        }

        status.IsDrained = true;
        return await ShutDownAsync(savingWorkingSet, began, LifeEnd.Stopped).ConfigureAwait(false);
    }

    private async Task<LifeEnd> FallAsleepAsync()
    {
        status.Sleep.Enter(SleepPhase.FallingAsleep);
        status.Set(ProcessStates.Sleeping);
        status.Login = null;
        _files.Routine.OmitsStop = true;
        sleeper.IsWarm = _warming?.IsWarm == true;
        var end = await ShutDownAsync(_warming?.StopAsync() ?? Task.CompletedTask, Stopwatch.GetTimestamp(), LifeEnd.Slept).ConfigureAwait(false);
        status.Sleep.Vdl = _writer!.Vdl;
        sleeper.SleptMinute = end == LifeEnd.Slept ? _sampler?.LastMinute : null;
        if (end == LifeEnd.Stopped)
        {
            status.LastWords = "postgres did not stop cleanly for a sleep";
            return LifeEnd.Died;
        }

        return end;
    }

    /// <summary>Stops PostgreSQL within the stop timeout since `began`; the result is `clean` when it left its directory for the next start.</summary>
    private async Task<LifeEnd> ShutDownAsync(Task savingWorkingSet, long began, LifeEnd clean)
    {
        _gateways?.Dispose();
        await (_sampler?.StopAsync(clean == LifeEnd.Slept ? RunEnd.Asleep : RunEnd.Stopped) ?? Task.CompletedTask).ConfigureAwait(false);
        var saving = Task.WhenAll(savingWorkingSet, _sampler?.Sent ?? Task.CompletedTask);

        // The replicas' feedback ends after the sessions, which could remove rows; PostgreSQL would send all log there before it ends.
        _server!.StopFast();
        await EndServingAsync().ConfigureAwait(false);
        var end = LifeEnd.Stopped;
        long quorumAt = Stopwatch.GetTimestamp();
        while (!_server.Exited.IsCompleted && !_fenced.Task.IsCompleted && Stopwatch.GetElapsedTime(began).TotalMilliseconds < options.StopTimeoutMs)
        {
            await Task.WhenAny(_server.Exited, _fenced.Task, Task.Delay(100, CancellationToken.None)).ConfigureAwait(false);
            quorumAt = _writer!.HasWriteQuorum ? Stopwatch.GetTimestamp() : quorumAt;
            if (Stopwatch.GetElapsedTime(quorumAt) > PatienceWithoutQuorum)
            {
                logger.StoppedWithoutQuorum(status.Gate?.Waiting.Commits ?? 0);
                return LifeEnd.Stopped;
            }
        }

        if (_fenced.Task.IsCompleted)
        {
            return LifeEnd.Fenced;
        }

        if (!_server.Exited.IsCompleted)
        {
            logger.StopTimedOut(options.StopTimeoutMs);
        }
        else if (await _server.Exited.ConfigureAwait(false) == 0)
        {
            _follower!.Dispose();
            _follower = null;
            Lsn begins = _cache!.Leave(_logBegins);
            await new StatisticsAtStop(options, _writer!, _directory, logger)
                .KeepAsync(_facts!, PatienceWithoutQuorum).ConfigureAwait(false);
            _cleanStop.Leave(begins);
            await Task.WhenAny(saving, Task.Delay(WorkingSetWait, CancellationToken.None)).ConfigureAwait(false); // a successor would fence it
            if ((end = clean) == LifeEnd.Stopped)
            {
                status.Set(ProcessStates.Stopped); // a successor need not wait for this process's end
            }

            await _writer!.AnnounceVdlAsync(AnnounceTimeout).ConfigureAwait(false);
        }

        logger.Stopped(new Lsn(_writer!.Vdl));
        return end;
    }
}
