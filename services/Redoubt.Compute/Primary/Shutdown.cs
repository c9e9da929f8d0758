using System.Diagnostics;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Sleep;
using Redoubt.Control.Status;
using Redoubt.Load.Samples;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>Stops PostgreSQL so that the next start can reuse its data directory. Without clients, there is no client service.</summary>
internal sealed class Shutdown(RunContext run, PreparedServer server, ClientService? clients)
{
    private static readonly TimeSpan QuorumTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CheckpointTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The working set is saved while PostgreSQL stops. Any longer wait is a switchover's downtime.</summary>
    private static readonly TimeSpan WorkingSetWait = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a stop saves unlogged tables. Both platforms kill the agent after 60 s, and more records follow.</summary>
    private static readonly TimeSpan SaveTimeout = TimeSpan.FromSeconds(45);

    private readonly WorkloadWatch? _workload = clients?.Workload;

    /// <summary>While false, the statistics' records may be in flight, and nothing may be appended.</summary>
    private bool _hasKeptStatistics;

    private bool _isHandover;

    public async Task<LifeEnd> OnRequestAsync()
    {
        if (!server.Postmaster.WasLaunched)
        {
            await AfterUnfinishedStartAsync().ConfigureAwait(false);
            return LifeEnd.Stopped;
        }

        if (run.Options.Inspects)
        {
            server.Process.StopImmediately();
            await Task.WhenAny(server.Process.Exited, Task.Delay(QuorumTimeout, CancellationToken.None)).ConfigureAwait(false);
            return LifeEnd.Stopped;
        }

        return await DrainAndShutDownAsync(LifeEnd.Stopped).ConfigureAwait(false);
    }

    /// <summary>Ends the WAL with the handover. After any failure, the next start sees in the WAL whether it is there.</summary>
    public async Task<LifeEnd> ForHandoverAsync(string successor)
    {
        _isHandover = true;
        var options = run.Options;
        var end = await DrainAndShutDownAsync(LifeEnd.Held).ConfigureAwait(false);
        if (end == LifeEnd.Held && _hasKeptStatistics && !options.Terms.IsStandby)
        {
            var control = ControlState.FromControlFile(options.PgVersion, run.Directory.ReadControl());

            // The standby lacks the slots that are older than it. It would vacuum rows that they need when this cluster returns.
            var records = AgentRecords.At(control, options, server.Writer, run.Logger);
            SlotsAtStop.Intact(options.PgData)
                .ForEach(slot => records.ShipNext(KeptFile.Here(control, KeptFile.PathOfSlot(slot.Name), slot.State)));
            using var limit = new CancellationTokenSource(QuorumTimeout);
            await records.BeginTermAsync(options.Terms.Handover(successor, control.Lsn, options.CopyId), limit.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await server.Volume.AnnounceVdlAsync().ConfigureAwait(false);
        }

        return run.Failures.Fenced.IsCompleted ? LifeEnd.Fenced : LifeEnd.Held;
    }

    private async Task<LifeEnd> DrainAndShutDownAsync(LifeEnd clean)
    {
        if (_workload is not null)
        {
            await _workload.IdleWatch.StopAsync().ConfigureAwait(false);
        }

        // The gateways are not told of the stop yet, so that their clients keep working during the checkpoint.
        run.Sleeper.Links.Hold();
        run.Status.Set(ProcessStates.Stopping);
        run.Logger.Stopping();
        var savingWorkingSet = SaveWorkingSetAsync();
        if (run.ReadyAt != 0 && server.Writer.HasWriteQuorum)
        {
            // A checkpoint while clients are served leaves little to write after their sessions have ended.
            var checkpoint = run.Checkpoints.RunAsync(CancellationToken.None);
            var timeout = Task.Delay(CheckpointTimeout, CancellationToken.None);
            await Task.WhenAny(checkpoint, run.Failures.Fenced, server.Process.Exited, timeout).ConfigureAwait(false);
        }

        long began = Stopwatch.GetTimestamp();
        if (clients is not null && run.ReadyAt != 0)
        {
            await clients.Gateways.DrainAsync(Task.WhenAny(run.Failures.Fenced, server.Process.Exited)).ConfigureAwait(false);
        }

        run.Status.IsDrained = clean == LifeEnd.Stopped;
        return await ShutDownAsync(savingWorkingSet, began, clean).ConfigureAwait(false);
    }

    public async Task<LifeEnd> ForSleepAsync()
    {
        run.Status.Sleep.Enter(SleepPhase.FallingAsleep);
        run.Status.Set(ProcessStates.Sleeping);
        run.Status.Login = null;
        run.Files.Routine.OmitsStop = true;
        run.Sleeper.IsWarm = _workload?.Warming?.IsWarm == true;
        var end = await ShutDownAsync(SaveWorkingSetAsync(), Stopwatch.GetTimestamp(), LifeEnd.Slept).ConfigureAwait(false);
        run.Status.Sleep.Vdl = server.Writer.Vdl;
        run.Sleeper.SleptMinute = end == LifeEnd.Slept ? _workload?.Sampler.LastMinute : null;
        if (end == LifeEnd.Stopped)
        {
            run.Status.LastWords = "postgres did not stop cleanly for a sleep";
            return LifeEnd.Died;
        }

        return end;
    }

    /// <returns><see cref="LifeEnd.Held"/> after a clean stop.</returns>
    public Task<LifeEnd> AfterScriptsAsync() => ShutDownAsync(Task.CompletedTask, Stopwatch.GetTimestamp(), LifeEnd.Held);

    /// <summary>Lets the next run reuse the directory, which single-user mode has left shut down.</summary>
    public Task AfterSingleUserAsync() => RecordCleanStopAsync(Task.CompletedTask, Stopwatch.GetTimestamp(), LifeEnd.Held);

    /// <summary>
    /// Saves the unlogged tables again after a start that never became ready. The bootstrap has invalidated their saved state. They are
    /// still intact if the control file says "shut down", as when PostgreSQL has refused its settings. No PostgreSQL may be running.
    /// </summary>
    public async Task AfterUnfinishedStartAsync()
    {
        if (!server.Start.Facts.MayHaveUnlogged() || server.Commits.IsDisposed)
        {
            return;
        }

        server.Commits.Dispose();
        using var limit = new CancellationTokenSource(QuorumTimeout);
        await server.Commits.WhenStartIsDurableAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await KeepAsync(Stopwatch.GetTimestamp(), LifeEnd.Stopped).ConfigureAwait(false);
        if (_hasKeptStatistics && run.Status.HasUnsavedUnlogged is not null)
        {
            // The unlogged tables were not saved to storage, so this directory must be kept: only it has all their rows.
            run.CleanStop.Leave(server.Start.Pages.Cache.Leave(server.Start.Log.First), server.Start.Facts, run.Files.Map);
        }

        await server.Volume.AnnounceVdlAsync().ConfigureAwait(false);
    }

    private Task SaveWorkingSetAsync() => _workload?.Warming?.StopAsync() ?? Task.CompletedTask;

    /// <summary>The stop timeout counts from <paramref name="began"/>. A clean stop returns <paramref name="clean"/>.</summary>
    private async Task<LifeEnd> ShutDownAsync(Task savingWorkingSet, long began, LifeEnd clean)
    {
        clients?.Gateways.Dispose();
        var saving = savingWorkingSet;
        if (_workload is { Sampler: var sampler })
        {
            await sampler.StopAsync(clean == LifeEnd.Slept ? RunEnd.Asleep : RunEnd.Stopped).ConfigureAwait(false);
            saving = Task.WhenAll(savingWorkingSet, sampler.Sent);
        }

        // The replicas' feedback ends after the sessions, which could remove rows. It must end, or PostgreSQL would send it all WAL first.
        server.Process.StopFast();
        await server.Background.StopAsync().ConfigureAwait(false);
        clients?.Replicas.Dispose();
        var timeout = TimeSpan.FromMilliseconds(run.Options.StopTimeoutMs);
        if (!await KeepsQuorumUntilAsync(server.Process.Exited, began, timeout).ConfigureAwait(false))
        {
            run.Logger.StoppedWithoutQuorum(run.Status.Gate?.Waiting.Commits ?? 0);
            return LifeEnd.Stopped;
        }

        if (run.Failures.Fenced.IsCompleted)
        {
            return LifeEnd.Fenced;
        }

        var end = LifeEnd.Stopped;
        if (!server.Process.Exited.IsCompleted)
        {
            run.Logger.StopTimedOut(run.Options.StopTimeoutMs);
        }
        else if (await server.Process.Exited.ConfigureAwait(false) == 0 && !server.Commits.IsDisposed)
        {
            // An upgrade that has disposed of the commit path may have records in flight, so nothing may be appended after it.
            await RecordCleanStopAsync(saving, began, clean).ConfigureAwait(false);
            end = clean;
        }

        run.Logger.Stopped(new Lsn(server.Writer.Vdl));
        return end;
    }

    /// <summary>Waits for the work, a fencing or the timeout. Returns false as soon as the quorum has been lost too long.</summary>
    private async Task<bool> KeepsQuorumUntilAsync(Task work, long began, TimeSpan timeout)
    {
        long quorumAt = Stopwatch.GetTimestamp();
        while (!work.IsCompleted && !run.Failures.Fenced.IsCompleted && Stopwatch.GetElapsedTime(began) < timeout)
        {
            await Task.WhenAny(work, run.Failures.Fenced, Task.Delay(100, CancellationToken.None)).ConfigureAwait(false);
            quorumAt = server.Writer.HasWriteQuorum ? Stopwatch.GetTimestamp() : quorumAt;
            if (Stopwatch.GetElapsedTime(quorumAt) > QuorumTimeout)
            {
                return false;
            }
        }

        return true;
    }

    private async Task RecordCleanStopAsync(Task saving, long began, LifeEnd end)
    {
        server.Commits.Dispose();
        Lsn begins = server.Start.Pages.Cache.Leave(server.Start.Log.First);
        await KeepAsync(began, end).ConfigureAwait(false);
        run.CleanStop.Leave(begins, server.Start.Facts, run.Files.Map);

        // The state below lets a successor start before this process ends, and the successor would fence the saving.
        await Task.WhenAny(saving, Task.Delay(WorkingSetWait, CancellationToken.None)).ConfigureAwait(false);
        if (end == LifeEnd.Stopped)
        {
            run.Status.Set(ProcessStates.Stopped);
        }

        await server.Volume.AnnounceVdlAsync().ConfigureAwait(false);
    }

    /// <summary>Stores what PostgreSQL keeps outside the WAL. Only a stop request limits the time, and a wake ends it at once.</summary>
    private async Task KeepAsync(long began, LifeEnd end)
    {
        var limit = TimeSpan.FromMilliseconds(Math.Max(SaveTimeout.TotalMilliseconds, run.Options.StopTimeoutMs));
        long? askedAt = run.Stop.IsCancellationRequested ? began : null;
        var kept = new StatisticsAtStop(run.Options, server.Writer, run.Directory, run.Logger)
        {
            Before = run.StoredUnlogged,
            DiskSize = run.Files.Budget?.Size ?? long.MaxValue,

            // A handover skips the unlogged tables. They are empty on the promoted standby anyway, so its clients need not wait for them.
            ReasonToCut = _isHandover ? null : ReasonToCut,
        };
        using var abort = new CancellationTokenSource();
        var keeping = Task.Run(() => kept.KeepAsync(server.Start.Facts, abort.Token), CancellationToken.None);
        await KeepsQuorumUntilAsync(keeping, began, TimeSpan.MaxValue).ConfigureAwait(false);
        await abort.CancelAsync().ConfigureAwait(false);
        _hasKeptStatistics = await keeping.ConfigureAwait(false);
        if (kept.HasSavedUnlogged)
        {
            run.Status.HasUnsavedUnlogged = null;
        }

        string? ReasonToCut()
        {
            if (!run.Stop.IsCancellationRequested)
            {
                return end == LifeEnd.Slept && run.Status.Sleep.Woken.IsCompleted ? "the database is woken" : null;
            }

            askedAt ??= Stopwatch.GetTimestamp();
            return Stopwatch.GetElapsedTime(askedAt.Value) > limit ? $"the stop has taken {limit.TotalSeconds:0} s" : null;
        }
    }
}
