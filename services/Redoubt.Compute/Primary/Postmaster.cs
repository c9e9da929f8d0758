using Redoubt.Compute.Branches;
using Redoubt.Compute.Health;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Status;

namespace Redoubt.Compute.Primary;

/// <summary>Launches the run's PostgreSQL, and kills it when the run is fenced or ends.</summary>
internal sealed class Postmaster
{
    private static readonly TimeSpan ReadyPause = TimeSpan.FromMilliseconds(1);

    private readonly RunContext _run;
    private readonly CommitPath _commits;
    private readonly CatalogNames _names;
    private PostgresServer? _server;

    public Postmaster(RunContext run, CommitPath commits, CatalogNames names)
    {
        (_run, _commits, _names) = (run, commits, names);
        run.Failures.Fencing += () => _server?.Kill();
        run.Teardown.AddAwaited(TeardownStep.Postgres, KillAsync);
    }

    public bool WasLaunched => _server is not null;

    /// <summary>The process of the last launch. <see cref="RepairLoginAsync"/> replaces it.</summary>
    public PostgresServer Server => _server ?? throw new InvalidOperationException("PostgreSQL has not been launched.");

    public AgentLogin NewLogin() => new(_run.Files, _run.Options.Port, _names);

    /// <summary>Starts PostgreSQL and waits until it accepts connections. Returns false if it, or the commit path, ends first.</summary>
    public async Task<bool> LaunchAsync(CancellationToken stop)
    {
        var log = _run.Options.JsonLogs || _run.Options.Inspects ? _run.ServerLog : null;
        _server = await PostgresServer.StartAsync(_run.Options, _run.Account, _run.Files, log, Switches(), _run.Status)
            .ConfigureAwait(false);
        _run.Status.PostgresPid = _server.Pid;
        _ = new FreezeWatch(_server, _run.Options.PgData, _run.Files.ServerSocket, _run.Status, _run.Logger).RunAsync();
        if (_run.Failures.Fenced.IsCompleted)
        {
            _server.Kill();
        }

        while (!_run.Files.SaysReady)
        {
            stop.ThrowIfCancellationRequested();
            if (_server.Exited.IsCompleted || _commits.Ended.IsCompleted)
            {
                return false;
            }

            await Task.WhenAny(_server.Exited, Task.Delay(ReadyPause, stop)).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Stops PostgreSQL, lets a superuser log in, and starts it again; false when it ends instead.</summary>
    public async Task<bool> RepairLoginAsync(LockedOutException e, CancellationToken stop)
    {
        _run.Logger.LockedOut(e.Message);
        _run.Status.Set(ProcessStates.Recovering, e.Message);
        Server.StopFast();
        await Server.Exited.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            var singleUser = new SingleUser(new ServerProgram(_run.Options, _run.Account));
            await new LoginRepair(singleUser, _run.Options.PgData, _run.Files.Environment, _names).RunAsync(stop).ConfigureAwait(false);
        }
        catch (PostgresException failed)
        {
            // The next attempt to log in reports it in the status.
            _run.Logger.AdministrationFailed(failed.Message);
        }

        return await LaunchAsync(stop).ConfigureAwait(false);
    }

    private IReadOnlyList<string>? Switches()
    {
        if (_run.Options.Inspects)
        {
            return InspectedServer.Switches(_run.Options.PgVersion);
        }

        return _run.Pending.Scripts.Due.Count > 0 || _run.Pending.Upgrade.IsJob ? ScriptRun.PrivateServer : null;
    }

    private async ValueTask KillAsync()
    {
        if (_server is not null)
        {
            _server.Kill();
            await _server.Exited.ConfigureAwait(false);
        }
    }
}
