using Redoubt.Compute.Branches;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Copies;
using Redoubt.Compute.Gateways;
using Redoubt.Compute.Life;
using Redoubt.Compute.Physical;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Sleep;
using Redoubt.Compute.Upgrades;
using Redoubt.Compute.Volume;
using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>
/// The primary's agent: opens the volume, lives with PostgreSQL on it, and when PostgreSQL dies starts over at a new epoch, as it does after a sleep. Ends on request, when
/// fenced, or when something is wrong that starting over cannot mend.
/// </summary>
public sealed class PrimaryAgent(ComputeOptions options, OsAccount account, AgentMetrics metrics, AgentStatus status, ILogger logger, ILogger serverLog) : IAgent
{
    /// <summary>A life shorter than this counts as a quick death.</summary>
    private const int QuickDeathMs = 10_000;

    private readonly ServerSettings _settings = new(options, account, status, logger);
    private readonly SubscriptionHold _hold = new(options, account);
    private readonly Repairs.PageRepair _repair = new(options, account, logger);
    private readonly PendingScripts _scripts = new(options.BranchScriptsFile);
    private readonly PhysicalOrders _physical = new(options, account, status, report => status.Import = report, logger);
    private readonly QuietLogger _quiet = new(logger, status.Sleep);
    private readonly UpgradeProgress _upgrade = new(options, status, report => status.Upgrade = report, logger);
    private PrimaryLife? _life;
    private GatewayLinks? _links;
    private PromotedVolume? _promoted;

    /// <summary>The connections of the replica that this process was; disposed of at the end. Null: it makes its own.</summary>
    internal IReadOnlyList<StorageProcess>? Storage { get; set; }

    /// <summary>The volume, if a promotion has left it open.</summary>
    internal PromotedVolume? Promoted
    {
        init => _promoted = value;
    }

    /// <inheritdoc cref="Promotion.Epoch"/>
    internal ulong PromotionEpoch { get; init; }

    /// <summary>Runs until the end; the result is the exit status (docs/reference/configuration.md).</summary>
    public async Task<int> RunAsync(CancellationToken stop)
    {
        int exitStatus = await RunToEndAsync(stop).ConfigureAwait(false);
        if (!_upgrade.IsJob || stop.IsCancellationRequested)
        {
            return exitStatus;
        }

        if (exitStatus != 0)
        {
            _upgrade.Fail(status.Message);
        }

        // Its report must stay readable.
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return 0;
    }

    private async Task<int> RunToEndAsync(CancellationToken stop)
    {
        status.PrimaryData = options.PgData;
        status.Set(ProcessStates.Recovering, "opening the volume"); // not what a promoted replica said last
        await using var links = _links = new GatewayLinks(options, status, logger);
        KillLeftovers();
        var processes = (Storage ?? options.Segments.Select((endpoint, copy) => new StorageProcess(endpoint, copy, options.Tls))).ToArray();
        Storage = processes;
        try
        {
            return await LiveUntilGoneAsync(processes, new Sleeper(options, links, status, metrics.Sleep, logger), stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return 0;
        }
        catch (Exception e) when (e is VolumeMismatchException or TruncationRefusedException or PostgresException or IOException or UnauthorizedAccessException or InvalidOperationException or WalFormatException)
        {
            status.Set(ProcessStates.Failed, e.Message);
            logger.Failed(e.Message);
            return 1;
        }
        catch (Exception e) when (e is ConfigurationException or VolumeLostException)
        {
            string reason = e is VolumeLostException && options.Branch is { } branch
                ? $"Storage holds no database for branch '{branch}', and a branch never starts empty; check {Variables.Volume}, or reset the branch."
                : e.Message;
            status.Set(ProcessStates.Failed, reason);
            logger.Failed(reason);
            return 2;
        }
        catch (FencedException e)
        {
            status.Set(ProcessStates.Fenced, e.Message);
            logger.Fenced(e.Message);
            return 3;
        }
        finally
        {
            status.IsDrained |= stop.IsCancellationRequested;
            await (_promoted?.DisposeAsync() ?? default).ConfigureAwait(false);
            foreach (var process in processes)
            {
                process.Dispose();
            }

            new ServerFiles(options, account).RemoveMemory();
        }
    }

    /// <summary>Takes changed parameters, pg_hba.conf and passwords.</summary>
    /// <returns>False when it must be tried again.</returns>
    public Task<bool> ReloadAsync(CancellationToken cancellationToken)
    {
        _links?.Reread();
        status.Sleep.Changed.Set(); // a sleeping primary looks at the files itself
        return _life?.ReloadAsync(cancellationToken) ?? Task.FromResult(true);
    }

    /// <exception cref="ConfigurationException">The volume is a branch that does not exist any more.</exception>
    private async Task<int> LiveUntilGoneAsync(StorageProcess[] processes, Sleeper sleeper, CancellationToken stop)
    {
        // An upgrade's job starts before its branch exists.
        var gone = new BranchEnd(options, _upgrade.IsJob ? [] : processes).Ended;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var living = UpgradeAndLiveAsync(processes, sleeper, ending.Token);
        if (await Task.WhenAny(living, gone).ConfigureAwait(false) == living || stop.IsCancellationRequested)
        {
            return await living.ConfigureAwait(false);
        }

        await ending.CancelAsync().ConfigureAwait(false);
        await ((Task)living).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        throw new ConfigurationException(await gone.ConfigureAwait(false));
    }

    /// <summary>After a failed upgrade the agent serves nobody, and watches for the end of its branch.</summary>
    private async Task<int> UpgradeAndLiveAsync(StorageProcess[] processes, Sleeper sleeper, CancellationToken stop)
    {
        var scratch = new ScratchFolder(options, account);
        try
        {
            scratch.Delete();
            var run = new UpgradeRun(options, account, _upgrade, metrics.Pages, logger);
            await (_upgrade.IsJob ? run.PrepareAsync(stop) : Task.CompletedTask).ConfigureAwait(false);
            return await LiveAsync(processes, sleeper, run, stop).ConfigureAwait(false);
        }
        catch (UpgradeFailedException e)
        {
            _upgrade.Fail(e.Message);
        }
        finally
        {
            scratch.Delete();
        }

        var segments = GrpcSegment.AllOf(processes, options.Volume, options.Shape, options.PgVersion, options.Name);
        while (!_upgrade.IsJob)
        {
            await new SuccessorWatch(options, segments, status.Epoch).RunAsync(stop).ConfigureAwait(false);
        }

        return 0;
    }

    /// <summary>Keeps a branch closed until its scripts change.</summary>
    private async Task WaitForOtherScriptsAsync(GrpcSegment[] segments, ulong epoch, CancellationToken stop)
    {
        logger.ScriptFailed(status.ScriptError!);
        status.Set(ProcessStates.Failed, status.ScriptError!);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            var changed = _scripts.WhenChangedAsync(ending.Token);
            while (!changed.IsCompleted)
            {
                await (await Task.WhenAny(changed, new SuccessorWatch(options, segments, epoch).RunAsync(ending.Token)).ConfigureAwait(false)).ConfigureAwait(false);
            }
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
        }

        stop.ThrowIfCancellationRequested();
        status.ScriptError = null;
        status.Set(ProcessStates.Recovering, "the scripts have changed");
    }

    private async Task<int> LiveAsync(StorageProcess[] processes, Sleeper sleeper, UpgradeRun upgrade, CancellationToken stop)
    {
        int quickDeaths = 0;

        // Who has had the volume, also only for a promotion, does not take it back from a newer writer.
        ulong mine = PromotionEpoch;
        while (!_upgrade.IsJobDone)
        {
            var clock = new StageClock();
            if (status.State != ProcessStates.Isolated)
            {
                status.Set(ProcessStates.Recovering, status.State == ProcessStates.Failed ? status.Message : "opening the volume");
            }

            sleeper.Starting();
            _quiet.Opening(options.Volume, options.Shape.ToString(), (int)options.PgVersion);
            var me = options.Turn.Writer(options.Name);
            var promoted = await TakePromotedAsync(me, stop).ConfigureAwait(false);
            var segments = promoted?.Segments
                ?? GrpcSegment.AllOf(processes, options.Volume, options.Shape, options.PgVersion, me.ToString());

            // A primary that has had the volume is not starting while it waits for a quorum: it has lost one.
            string waiting = status.LastVdl is null ? ProcessStates.Recovering : ProcessStates.Isolated;
            var events = new OpenerEvents(missing => status.Set(waiting, missing, awaitsQuorum: true), _quiet);
            var opener = new VolumeOpener(options.Shape, options.PgVersion, segments, events, TimeProvider.System)
            {
                MustExist = options.Creation.Exists,
                Writer = me,
            };
            var volume = promoted?.Volume ?? await opener.OpenAsync(mine, stop).ConfigureAwait(false);
            mine = Math.Max(opener.HighestAsked, volume.Epoch);
            clock.End("open");
            status.Epoch = volume.Epoch;
            if (status.State == ProcessStates.Isolated)
            {
                status.Set(ProcessStates.Recovering, "a write quorum answers again");
            }

            if (promoted is null && (_upgrade.IsRunDue || _physical.IsDue(volume)))
            {
                await ImportAsync(volume, segments, _upgrade.IsRunDue ? upgrade.RunAsync : ImportPhysicallyAsync, stop).ConfigureAwait(false);
                continue;
            }

            metrics.Lives.Inc();
            var (end, livedMs, lost) = await RunOnceAsync(NewRun(sleeper, clock), volume, segments, promoted, stop).ConfigureAwait(false);
            if (end == LifeEnd.Slept)
            {
                quickDeaths = 0;
                await sleeper.SleepAsync(segments, mine, stop).ConfigureAwait(false);
                continue;
            }

            sleeper.StayAwake();
            switch (end)
            {
                case LifeEnd.Held when options.Terms.IsStandby:
                case LifeEnd.Stopped:
                    return 0;
                case LifeEnd.Held:
                    continue;
                case LifeEnd.ScriptFailed:
                    await WaitForOtherScriptsAsync(segments, mine, stop).ConfigureAwait(false);
                    continue;
                case LifeEnd.Fenced:
                    status.Set(ProcessStates.Fenced, $"a newer writer than epoch {volume.Epoch} has the volume");
                    return 3;
            }

            quickDeaths = livedMs >= QuickDeathMs ? 0 : quickDeaths + 1;
            long pause = end == LifeEnd.Broken ? 5_000 : quickDeaths <= 1 ? 0 : Math.Min(10_000, 250L << Math.Min(quickDeaths, 8));
            if (end == LifeEnd.Died)
            {
                status.Set(
                    _settings.IsHbaCondemned ? ProcessStates.Recovering : ProcessStates.Failed, $"{status.LastWords}; restarting from storage");
                logger.PostgresDied(status.LastWords, pause);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(pause), stop).ConfigureAwait(false);
            await (lost?.WaitForCopiesAsync(why => status.Set(ProcessStates.Recovering, why), stop) ?? Task.CompletedTask).ConfigureAwait(false);
        }

        return 0;
    }

    /// <summary>Nothing refers to the run afterwards, so a sleeping agent does not hold its memory.</summary>
    private async Task<(LifeEnd End, long LivedMs, DroppedWal? Lost)> RunOnceAsync(
        RunContext run, OpenedVolume opened, GrpcSegment[] segments, PromotedVolume? promoted, CancellationToken stop)
    {
        var volume = new RunVolume(run, opened, segments, promoted);
        await using var life = _life = new PrimaryLife(run, volume);
        var end = await life.RunAsync(stop).ConfigureAwait(false);
        _life = null;
        return (end, run.ReadyAt == 0 ? 0 : Environment.TickCount64 - run.ReadyAt, volume.Writer.LostWal);
    }

    private RunContext NewRun(Sleeper sleeper, StageClock clock) => new(options, account, metrics, status)
    {
        Settings = _settings,
        Sleeper = sleeper,
        Pending = new PendingWork(_hold, _scripts, _physical, _upgrade, _repair),
        Clock = clock,
        Logger = _quiet,
        ServerLog = serverLog,
    };

    /// <summary>Only the first run may continue a promotion's epoch. Null: the volume must be opened.</summary>
    private async Task<PromotedVolume?> TakePromotedAsync(WriterId me, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var promoted = Interlocked.Exchange(ref _promoted, null);
        if (promoted is null || (!promoted.HasFailed && promoted.Owner == me && !_upgrade.IsRunDue && !_physical.IsDue(promoted.Volume)))
        {
            return promoted;
        }

        await promoted.DisposeAsync().ConfigureAwait(false);
        return null;
    }

    private Task ImportPhysicallyAsync(VolumeWriter writer, CancellationToken stop) =>
        new PhysicalRun(options, _physical, writer, logger).RunAsync(stop);

    /// <summary>Writes the volume for a physical import or an upgrade, without PostgreSQL, until the volume must be opened again.</summary>
    private async Task ImportAsync(
        OpenedVolume volume, GrpcSegment[] segments, Func<VolumeWriter, CancellationToken, Task> import, CancellationToken stop)
    {
        var ended = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var writer = VolumeWriters.Create(volume, segments, options, metrics, logger);
        writer.Fenced = e => ended.TrySetResult(e);
        writer.Broken = e => ended.TrySetResult(e);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        writer.Start();
        status.Writer = writer;
        var importing = Task.Run(() => import(writer, ending.Token), CancellationToken.None);
        await Task.WhenAny(importing, ended.Task).ConfigureAwait(false);
        await ending.CancelAsync().ConfigureAwait(false);
        await importing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        status.Writer = null;
        status.EarlierLogBytes += writer.Streams.Sum(g => g.Sum(s => s.BytesSent));
        if (!ended.Task.IsCompleted)
        {
            await importing.ConfigureAwait(false);
            return;
        }

        var reason = await ended.Task.ConfigureAwait(false);
        if (reason is FencedException)
        {
            throw reason;
        }

        logger.LogBroken(reason.Message);
        await Task.Delay(TimeSpan.FromSeconds(5), stop).ConfigureAwait(false);
        await (writer.LostWal?.WaitForCopiesAsync(why => status.Set(ProcessStates.Recovering, why), stop) ?? Task.CompletedTask)
            .ConfigureAwait(false);
    }

    /// <summary>Ends a postgres that an earlier agent left on this data directory.</summary>
    private void KillLeftovers()
    {
        int killed = ProcessTree.BeginKillIn(options.PgData).Count;
        if (killed > 0)
        {
            logger.KilledLeftovers(killed);
        }
    }
}
