using Redoubt.Compute.Life;
using Redoubt.Compute.Volume;
using Redoubt.Control.Status;
using Redoubt.Processes;

namespace Redoubt.Compute.Primary;

/// <summary>
/// Drives one run of PostgreSQL on an opened volume: the bootstrap, the kind of start that is due, and the teardown. However the run ends,
/// PostgreSQL is never told that WAL is flushed before it is on a write quorum.
/// </summary>
internal sealed class PrimaryLife(RunContext run, RunVolume volume) : IAsyncDisposable
{
    private static readonly TimeSpan KeepDiscarded = TimeSpan.FromMinutes(10);

    private ClientService? _clients;

    /// <summary>Set after a failure, because the next run reads from shared memory which cached pages it may reuse.</summary>
    private bool _keepsSharedMemory;

    /// <summary>Runs until PostgreSQL ends or <paramref name="stop"/> asks for the end.</summary>
    public async Task<LifeEnd> RunAsync(CancellationToken stop)
    {
        // These are registered first, so that each object is removed from the status before it is disposed of.
        run.Teardown.Add(TeardownStep.Login, () => run.Status.Login = null);
        run.Teardown.Add(TeardownStep.Cache, () => run.Status.Cache = null);
        run.Teardown.Add(TeardownStep.LogPage, () => run.Status.LogPage = null);
        volume.Attach(stop);

        // The bootstrap would wait for ever for copies that lack the WAL, or that obey a newer writer.
        using var stopOrFailure = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _ = run.Failures.Broken.ContinueWith(
            _ => volume.Writer.LostWal is null ? Task.CompletedTask : stopOrFailure.CancelAsync(), TaskScheduler.Default);
        _ = run.Failures.Fenced.ContinueWith(_ => stopOrFailure.CancelAsync(), TaskScheduler.Default);
        PreparedServer? server = null;
        try
        {
            if (await BootstrapAsync(stop, stopOrFailure.Token).ConfigureAwait(false) is not { } start)
            {
                return run.Options.Inspects ? throw new InvalidOperationException("the cluster was being imported then") : LifeEnd.Held;
            }

            server = Prepare(start);
            return await RunServerAsync(server, stop).ConfigureAwait(false);
        }
        catch (FencedException)
        {
            return LifeEnd.Fenced;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return server is null ? LifeEnd.Stopped : await new Shutdown(run, server, _clients).OnRequestAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (run.Failures.Fenced.IsCompleted)
        {
            return LifeEnd.Fenced;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException && volume.Writer.LostWal is { } lost)
        {
            run.Logger.LogBroken(lost.Problem);
            run.Status.Set(ProcessStates.Failed, lost.Problem);
            return LifeEnd.Broken;
        }
    }

    public Task<bool> ReloadAsync(CancellationToken cancellationToken) => _clients?.ReloadAsync(cancellationToken) ?? Task.FromResult(true);

    public async ValueTask DisposeAsync()
    {
        await run.Teardown.RunAsync().ConfigureAwait(false);
        if (_keepsSharedMemory)
        {
            run.Files.Release();
        }
        else
        {
            run.Files.RemoveMemory();
        }

        run.Status.PostgresPid = 0;
        ProcessTree.BeginKillIn(run.Options.PgData);
    }

    private async Task<BootstrapResult?> BootstrapAsync(CancellationToken stop, CancellationToken stopOrFailure)
    {
        if (volume.Promoted is null)
        {
            volume.Writer.Start();
        }

        var bootstrap = new Bootstrap(run, volume);
        if (volume.Opened.IsNew)
        {
            await bootstrap.CreateClusterAsync(stop).ConfigureAwait(false);
        }
        else
        {
            run.Options.Creation.Record();
        }

        return await bootstrap.RunAsync(stopOrFailure).ConfigureAwait(false);
    }

    private PreparedServer Prepare(BootstrapResult start)
    {
        var background = new BackgroundTasks();
        run.Teardown.OwnAwaited(TeardownStep.BackgroundTasks, background);

        // A stop does not wait for this task.
        _ = DeleteDiscardedAsync(background.Token);
        run.Status.Set(ProcessStates.Recovering, "starting postgres");
        run.Status.HasUnsavedUnlogged = start.Facts.MayHaveUnlogged;
        var commits = new CommitPath(run, volume, start);
        return new PreparedServer(volume, start, commits, new Postmaster(run, commits, start.Pages.Names), background);
    }

    private async Task<LifeEnd> RunServerAsync(PreparedServer server, CancellationToken stop)
    {
        if (run.Options.Inspects)
        {
            await new InspectionStart(run, server).RunAsync(stop).ConfigureAwait(false);
            return await WatchAsync().ConfigureAwait(false);
        }

        if (run.Pending.Upgrade.NeedsClosedStart)
        {
            return await new UpgradeStart(run, server).RunAsync(stop).ConfigureAwait(false);
        }

        if (run.Pending.Hold.IsDue && await DisableSubscriptionsAsync(server, stop).ConfigureAwait(false) is { } held)
        {
            return held;
        }

        if (run.Pending.Repair.IsDue && await RepairAsync(server, stop).ConfigureAwait(false) is { } repaired)
        {
            return repaired;
        }

        if (run.Pending.Scripts.Due.Count > 0)
        {
            return await new ScriptStart(run, server).RunAsync(stop).ConfigureAwait(false) ?? await WatchAsync().ConfigureAwait(false);
        }

        await DiscardedWal.StartAsync(run, server, stop).ConfigureAwait(false);
        _clients = new ClientService(run, server);
        await _clients.StartAsync(stop).ConfigureAwait(false);
        var end = await WatchAsync().ConfigureAwait(false);
        _keepsSharedMemory = end is LifeEnd.Died or LifeEnd.Isolated or LifeEnd.Broken;
        return end;

        Task<LifeEnd> WatchAsync() => new ServerWatch(run, server, _clients).RunAsync(stop);
    }

    /// <summary>Disables the subscriptions of a copy; null when PostgreSQL refuses, and has to start without their workers.</summary>
    private async Task<LifeEnd?> DisableSubscriptionsAsync(PreparedServer server, CancellationToken stop)
    {
        run.Status.Set(ProcessStates.Recovering, "disabling the subscriptions of this copy");
        run.WriteConfiguration();
        var disabling = run.Pending.Hold.DisableAsync(run.Files, server.Start.Pages.Names, stop);
        if (!await server.Commits.OutlastsAsync(disabling).ConfigureAwait(false))
        {
            // Disposing of the run kills PostgreSQL.
            return run.Failures.Interruption;
        }

        run.Files.HoldFailure = await disabling.ConfigureAwait(false) ? null : run.Pending.Hold.Failure;
        if (run.Files.HoldFailure is null && server.Start.Facts.MayHaveUnlogged())
        {
            await new Shutdown(run, server, clients: null).AfterSingleUserAsync().ConfigureAwait(false);
        }

        return run.Files.HoldFailure is null ? LifeEnd.Held : null;
    }

    /// <summary>Null when PostgreSQL has refused a repair, and serves without it.</summary>
    private async Task<LifeEnd?> RepairAsync(PreparedServer server, CancellationToken stop)
    {
        run.Status.Set(ProcessStates.Recovering, "repairing sequences and copied BRIN indexes");
        run.WriteConfiguration();
        var repairing = run.Pending.Repair.RunAsync(run.Files, server.Start.Pages.Names, stop);
        if (!await server.Commits.OutlastsAsync(repairing).ConfigureAwait(false))
        {
            return run.Failures.Interruption;
        }

        if (!await repairing.ConfigureAwait(false))
        {
            return null;
        }

        await new Shutdown(run, server, clients: null).AfterSingleUserAsync().ConfigureAwait(false);
        return LifeEnd.Held;
    }

    private async Task DeleteDiscardedAsync(CancellationToken stop)
    {
        await Task.Run(() => run.Directory.DeleteDiscarded(KeepDiscarded), CancellationToken.None).ConfigureAwait(false);
        await Task.Delay(KeepDiscarded, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stop.IsCancellationRequested)
        {
            await Task.Run(() => run.Directory.DeleteDiscarded(KeepDiscarded), CancellationToken.None).ConfigureAwait(false);
        }
    }
}
