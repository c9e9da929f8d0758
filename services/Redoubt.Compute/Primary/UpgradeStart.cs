using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Upgrades;
using Redoubt.Control.Upgrades;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>Rebuilds the indexes that a major upgrade has named, and records that the upgrade is done. No client is admitted.</summary>
internal sealed class UpgradeStart(RunContext run, PreparedServer server)
{
    private readonly UpgradeProgress _upgrade = run.Pending.Upgrade;

    public async Task<LifeEnd> RunAsync(CancellationToken stop)
    {
        _upgrade.Enter(UpgradeStages.Reindexing);
        run.WriteConfiguration();
        var lost = Task.WhenAny(run.Failures.Fenced, run.Failures.Broken, run.Failures.LeaseLost);
        var running = RunNewVersionAsync(stop);
        if (await Task.WhenAny(running, lost, server.Commits.Ended).ConfigureAwait(false) != running)
        {
            // The teardown kills PostgreSQL.
            if (server.Commits.Ended is { IsCompleted: true, Result: (LogEnd.Broken, { } error) })
            {
                throw new UpgradeFailedException($"The WAL of the new version cannot be stored: {error.Message}", error);
            }

            return run.Failures.Interruption;
        }

        await running.ConfigureAwait(false);
        server.Commits.Dispose();

        // A server that has stopped cleanly has flushed its last record to a quorum.
        var control = ControlState.FromControlFile(run.Options.PgVersion, run.Directory.ReadControl());
        if (server.Writer.Vdl != control.Lsn.Value)
        {
            throw new InvalidOperationException($"PostgreSQL's WAL ends at {control.Lsn}, but storage's at {new Lsn(server.Writer.Vdl)}");
        }

        var done = _upgrade.Completed(_upgrade.Record!, control);
        var appending = AgentRecords.At(control, run.Options, server.Writer, run.Logger)
            .AppendAsync(run.Directory, [KeptFile.Here(control, UpgradeRecord.Path, done.Encode())], Timeout.InfiniteTimeSpan, stop);
        if (await Task.WhenAny(appending, lost).ConfigureAwait(false) != appending)
        {
            return run.Failures.Interruption;
        }

        await appending.ConfigureAwait(false);
        await server.Volume.AnnounceVdlAsync().ConfigureAwait(false);
        _upgrade.Finish(done);
        return LifeEnd.Held;
    }

    /// <summary>A rehearsal also starts the server, to prove that it can be. The time of that is not part of the pause.</summary>
    private async Task RunNewVersionAsync(CancellationToken stop)
    {
        if (_upgrade.Record!.Rebuild is { Count: > 0 } indexes)
        {
            var singleUser = new SingleUser(new ServerProgram(run.Options, run.Account));
            await IndexRebuild.RunAsync(indexes, singleUser, run.Options.PgData, run.Files.Environment, stop).ConfigureAwait(false);
            _upgrade.Count(run.Clock.Began);
        }

        if (run.Options.Upgrade is { Rehearses: true })
        {
            bool isReady = await server.Postmaster.LaunchAsync(stop).ConfigureAwait(false);
            server.Process.StopFast();
            if (await server.Process.Exited.WaitAsync(stop).ConfigureAwait(false) != 0 || !isReady)
            {
                throw new UpgradeFailedException($"The new version does not run on the upgraded data: {server.Process.Output.Reason}");
            }
        }

        await server.Commits.WhenStartIsDurableAsync(stop).ConfigureAwait(false);
    }
}
