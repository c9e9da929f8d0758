using Redoubt.Compute.Configuration;
using Redoubt.Compute.Gateways;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Gateway;
using Redoubt.Control.Status;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>Starts PostgreSQL for clients, admits them once the configuration is applied, and applies its later changes.</summary>
internal sealed class ClientService
{
    private readonly RunContext _run;
    private readonly PreparedServer _server;
    private readonly AgentLogin _login;
    private readonly Administration _administration;

    public ClientService(RunContext run, PreparedServer server)
    {
        _run = run;
        _server = server;
        _login = server.Postmaster.NewLogin();
        var (options, files, logger) = (run.Options, run.Files, run.Logger);
        var feedback = new StandbyFeedback(files.ServerSocket, () => _login.Role);
        Replicas = new ReplicasNeeds(server.Writer, server.Volume.Opened.ReplicasXmin, feedback, _login, logger);
        run.Teardown.Own(TeardownStep.ReplicasFeedback, Replicas);
        var administration = new Administration(
            options, server.Start.Applied, _login, files, run.Directory, run.Settings, run.Status, logger)
        {
            IsApplied = server.Start.IsResumed,
        };
        _administration = run.Teardown.OwnAwaited(TeardownStep.Administration, administration);
        run.WriteConfiguration();
        ApplyLoginPolicy();
        Gateways = new GatewayService(options, run.Sleeper.Links, files, run.Account, _login, logger);
        run.Teardown.Own(TeardownStep.Gateways, Gateways);
    }

    public GatewayService Gateways { get; }

    public ReplicasNeeds Replicas { get; }

    /// <summary>Null until PostgreSQL is ready.</summary>
    public WorkloadWatch? Workload { get; private set; }

    /// <summary>Also returns if PostgreSQL or the commit path fails. <see cref="ServerWatch"/> then finds the cause.</summary>
    public async Task StartAsync(CancellationToken stop)
    {
        bool isClosed = _administration.ComesFirst || Replicas.ComeFirst;
        if (isClosed)
        {
            _run.Files.RefuseClients();
        }

        if (_run.IsWake)
        {
            _run.Clock.End("prepare");
        }

        if (!await _server.Postmaster.LaunchAsync(stop).ConfigureAwait(false))
        {
            return;
        }

        _run.Clock.End("postgres");
        await _server.Commits.WhenStartIsDurableAsync(stop).ConfigureAwait(false);
        _run.Options.Creation.Record();
        _run.Clock.End("quorum");
        var administered = AdministerAsync(isClosed, stop);
        var first = await Task.WhenAny(administered, _server.Commits.Ended, _run.Failures.Broken, _run.Failures.LeaseLost)
            .ConfigureAwait(false);
        if (first != administered)
        {
            return;
        }

        await administered.ConfigureAwait(false);
        var maintenance = new ServerMaintenance(_run, _server, _login);
        await maintenance.CheckBeforeReadyAsync(stop).ConfigureAwait(false);
        if (!_server.Process.Exited.IsCompleted)
        {
            BecomeReady(maintenance, stop);
        }
    }

    public async Task<bool> ReloadAsync(CancellationToken cancellationToken)
    {
        if (_run.ReadyAt == 0 || _run.Status.State == ProcessStates.Sleeping)
        {
            return true;
        }

        string configuration = ConfigurationFiles.Read(_run.Options);
        bool isDone = await _administration.ReloadAsync(_server.Process, cancellationToken).ConfigureAwait(false);
        ApplyLoginPolicy();
        if (!_server.Process.Exited.IsCompleted && _run.Status.AdministrationProblem.Length == 0)
        {
            _run.Sleeper.AppliedConfiguration = configuration;
            if (_run.Status.Parameters.Rejected.Count == 0)
            {
                Gateways.Logins.NoteLoad();
            }
        }

        return isDone;
    }

    private void BecomeReady(ServerMaintenance maintenance, CancellationToken stop)
    {
        var (status, clock, logger) = (_run.Status, _run.Clock, _run.Logger);
        _run.Settings.Proven();
        _server.Process.Output.IsServing = true;
        _run.ReadyAt = Environment.TickCount64;
        _run.Checkpoints.Enable(_login, logger);
        var snapshots = new AgentStatement(StandbySnapshot.Sql, _login, logger);
        _server.Writer.StandbySnapshotAsked = () => _ = snapshots.RunAsync(stop);
        status.StartedMs = new Dictionary<string, long>(clock.Stages) { ["total"] = clock.TotalMs };
        status.Login = _server.Postmaster.NewLogin();
        status.PendingRestart = [];
        maintenance.Start(Replicas, status.Login);
        _server.Background.Start(token => _administration.WatchAsync(() => _server.Writer.Vdl, token));
        Gateways.Begin(_server.Writer, _server.Commits.Page);
        status.Set(ProcessStates.Ready);
        logger.Ready(_server.Process.Pid, _run.Options.Port, _server.Volume.Opened.Epoch, clock.TotalMs, clock.ToString());
        _run.Sleeper.Started(clock);
        Workload = new WorkloadWatch(_run, _server, Gateways, _login, maintenance.SleepObstacle);
    }

    private void ApplyLoginPolicy()
    {
        _run.Status.GatewayWarnings = [.. LoginPolicy.Warnings(_run.Settings.InForce)];
        _run.Sleeper.Links.Policy = LoginPolicy.Of(_run.Settings.InForce);
    }

    /// <summary>Applies what must precede the ready state: passwords, then the declared roles, databases and extensions.</summary>
    private async Task AdministerAsync(bool isClosed, CancellationToken stop)
    {
        if (isClosed)
        {
            await LetInAsync(stop).ConfigureAwait(false);
            _run.Clock.End("accounts");
        }
        else if (!_administration.IsApplied)
        {
            _run.Status.DeclarationProblem = "";
            _run.Status.ChangedBySql = [];
            _run.Status.Declarations = null;
        }
    }

    /// <summary>Sets passwords and the replicas' xmin, then admits clients. If no superuser may log in, it first repairs that.</summary>
    private async Task LetInAsync(CancellationToken stop)
    {
        try
        {
            await _administration.EnterAsync(_server.Process, stop).ConfigureAwait(false);
        }
        catch (LockedOutException e)
        {
            if (!await _server.Postmaster.RepairLoginAsync(e, stop).ConfigureAwait(false))
            {
                return;
            }
        }

        await Replicas.EstablishAsync(stop).ConfigureAwait(false);
        await _administration.LetInAsync(_server.Process, stop).ConfigureAwait(false);
    }
}
