using System.Diagnostics;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Sleep;
using Redoubt.Control.Status;
using Redoubt.Load.Samples;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>Stops PostgreSQL so that the next start can reuse its data directory. A start that admits nobody has no clients.</summary>
internal sealed class Shutdown(RunContext run, PreparedServer server, ClientService? clients)
{
    private static readonly TimeSpan QuorumTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CheckpointTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The working set is saved while PostgreSQL stops. Any longer wait is a switchover's downtime.</summary>
    private static readonly TimeSpan WorkingSetWait = TimeSpan.FromMilliseconds(200);

    private readonly WorkloadWatch? _workload = clients?.Workload;

    /// <summary>Otherwise their records may be in flight, and nothing may be appended.</summary>
    private bool _hasKeptStatistics;

    public async Task<LifeEnd> OnRequestAsync()
    {
        if (!server.Postmaster.WasLaunched)
        {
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
        var (options, end) = (run.Options, await DrainAndShutDownAsync(LifeEnd.Held).ConfigureAwait(false));
        if (end == LifeEnd.Held && _hasKeptStatistics && !options.Terms.IsStandby)
        {
            var control = ControlState.FromControlFile(options.PgVersion, run.Directory.ReadControl());

            // The standby lacks the slots that are older than it. It would vacuum rows that they need when this cluster returns.
            var records = AgentRecords.At(control, options, server.Writer, run.Logger);
            VolumeMinimums.Slots(options.PgData)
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

        // The gateways' clients keep working during the checkpoint.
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
        if (!await KeepsQuorumUntilExitAsync(began).ConfigureAwait(false))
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
            await RecordCleanStopAsync(saving, clean).ConfigureAwait(false);
            end = clean;
        }

        run.Logger.Stopped(new Lsn(server.Writer.Vdl));
        return end;
    }

    /// <summary>Waits for the exit, a fencing or the stop timeout. Returns false as soon as the quorum has been lost too long.</summary>
    private async Task<bool> KeepsQuorumUntilExitAsync(long began)
    {
        long quorumAt = Stopwatch.GetTimestamp();
        while (!server.Process.Exited.IsCompleted && !run.Failures.Fenced.IsCompleted
            && Stopwatch.GetElapsedTime(began).TotalMilliseconds < run.Options.StopTimeoutMs)
        {
            await Task.WhenAny(server.Process.Exited, run.Failures.Fenced, Task.Delay(100, CancellationToken.None)).ConfigureAwait(false);
            quorumAt = server.Writer.HasWriteQuorum ? Stopwatch.GetTimestamp() : quorumAt;
            if (Stopwatch.GetElapsedTime(quorumAt) > QuorumTimeout)
            {
                return false;
            }
        }

        return true;
    }

    private async Task RecordCleanStopAsync(Task saving, LifeEnd end)
    {
        server.Commits.Dispose();
        Lsn begins = server.Start.Pages.Cache.Leave(server.Start.Log.First);
        _hasKeptStatistics = await new StatisticsAtStop(run.Options, server.Writer, run.Directory, run.Logger)
            .KeepAsync(server.Start.Facts, QuorumTimeout).ConfigureAwait(false);
        run.CleanStop.Leave(begins, server.Start.Facts);

        // The state below lets a successor start before this process ends, and the successor would fence the saving.
        await Task.WhenAny(saving, Task.Delay(WorkingSetWait, CancellationToken.None)).ConfigureAwait(false);
        if (end == LifeEnd.Stopped)
        {
            run.Status.Set(ProcessStates.Stopped);
        }

        await server.Volume.AnnounceVdlAsync().ConfigureAwait(false);
    }
}
