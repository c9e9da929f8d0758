using Redoubt.Compute.Branches;
using Redoubt.Compute.Life;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Status;

namespace Redoubt.Compute.Primary;

/// <summary>Runs a branch's scripts on a server that only the agent reaches, and stops that server.</summary>
internal sealed class ScriptStart(RunContext run, PreparedServer server)
{
    /// <returns>Null if PostgreSQL or the commit path has failed. <see cref="ServerWatch"/> then finds the cause.</returns>
    public async Task<LifeEnd?> RunAsync(CancellationToken stop)
    {
        run.WriteConfiguration();
        if (!await server.Postmaster.LaunchAsync(stop).ConfigureAwait(false))
        {
            return null;
        }

        // The parameters are marked as working now, so that a script that crashes the server is not blamed on them.
        run.Settings.Proven();
        var running = RunScriptsAsync(stop);
        if (!await server.Commits.OutlastsAsync(running).ConfigureAwait(false))
        {
            return null;
        }

        string? error;
        try
        {
            error = await running.ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or LockedOutException or PageUnavailableException)
        {
            run.Failures.ReportBroken(new IOException($"the branch's scripts were interrupted, and start again: {e.Message}", e));
            return null;
        }

        var end = await new Shutdown(run, server, clients: null).AfterScriptsAsync().ConfigureAwait(false);
        if (end == LifeEnd.Held && error is null)
        {
            // Only a clean stop proves that all WAL is on a quorum, because a script may have turned off synchronous_commit.
            run.Pending.Scripts.Committed();
        }

        if (end == LifeEnd.Fenced)
        {
            run.Status.ScriptError = null;
            return end;
        }

        run.Status.ScriptError = error;
        return error is null ? LifeEnd.Held : LifeEnd.ScriptFailed;
    }

    private async Task<string?> RunScriptsAsync(CancellationToken stop)
    {
        var scripts = new ScriptRun(run.Options, run.Files, server.Postmaster.NewLogin(), run.Logger);
        try
        {
            run.Status.Set(ProcessStates.Recovering, "running the branch's scripts");
            return await scripts.RunAsync(run.Pending.Scripts.Due, stop).ConfigureAwait(false);
        }
        catch (LockedOutException e)
        {
            await server.Postmaster.RepairLoginAsync(e, stop).ConfigureAwait(false);
            return await scripts.RunAsync(run.Pending.Scripts.Due, stop).ConfigureAwait(false);
        }
    }
}
