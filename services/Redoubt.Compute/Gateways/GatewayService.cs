using System.Globalization;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Gateways.Login;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Processes;

namespace Redoubt.Compute.Gateways;

/// <summary>Serves the gateways during one run of PostgreSQL: it answers logins, and lets sessions move before a stop.</summary>
internal sealed class GatewayService : IDisposable
{
    private const int DrainDeadlineMs = 5_000;

    /// <summary>The time that a gateway gets after the drain's deadline, to end the remaining sessions and to answer.</summary>
    private const int DrainAnswerMs = 1_000;

    private const string FreeConnections = "SELECT current_setting('max_connections')::int "
        + "- current_setting('superuser_reserved_connections')::int - current_setting('reserved_connections')::int";

    private readonly ComputeOptions _options;
    private readonly GatewayLinks _links;
    private readonly ILogger _logger;
    private readonly SignalServer _signals;
    private bool _knowsConnections;

    /// <summary>Create it after the configuration is written, and before PostgreSQL starts.</summary>
    public GatewayService(ComputeOptions options, GatewayLinks links, ServerFiles files, OsAccount owner, AgentLogin login, ILogger logger)
    {
        (_options, _links, _logger) = (options, links, logger);
        Session = new KeptSession(files, login);
        Logins = new LoginReader(Session, Path.Combine(options.PgData, "pg_hba.conf"));
        Logins.NoteLoad();
        _signals = new SignalServer(files.SignalSocket, owner, links);
    }

    public KeptSession Session { get; }

    public LoginReader Logins { get; }

    /// <summary>Call it when PostgreSQL admits clients.</summary>
    public void Begin(VolumeWriter writer, LogPage page)
    {
        _links.Floor = new ReadFloor(writer, page, Session);
        _links.Serve(Logins);
    }

    /// <summary>Reports the number of available connections to the gateways, once.</summary>
    public async Task TellConnectionsAsync(CancellationToken cancellation)
    {
        if (!_knowsConnections && _links.Settings.Gateways.Count > 0)
        {
            var results = await Session.QueryAsync(FreeConnections, cancellation).ConfigureAwait(false);
            _links.Connections = int.Parse(results[0][0][0]!, CultureInfo.InvariantCulture);
            _knowsConnections = true;
        }
    }

    /// <summary>The forced drain before a planned stop. It takes at most a third of the stop timeout.</summary>
    /// <param name="ended">Completes when there is no PostgreSQL left to wait for.</param>
    public async Task DrainAsync(Task ended)
    {
        int timeout = Math.Min(DrainDeadlineMs + DrainAnswerMs, _options.StopTimeoutMs / 3);
        int deadline = timeout * DrainDeadlineMs / (DrainDeadlineMs + DrainAnswerMs);
        var draining = _links.DrainAsync(deadline, force: true, timeout, CancellationToken.None);
        if (await Task.WhenAny(draining, ended).ConfigureAwait(false) == draining
            && (await draining.ConfigureAwait(false)).Count(answer => answer is null) is > 0 and var silent)
        {
            _logger.DrainUnconfirmed(silent);
        }
    }

    /// <summary>Notifies the gateways that PostgreSQL is about to stop, or has ended.</summary>
    public void Dispose()
    {
        _links.Floor = null;
        _links.Serve(null);
        _links.Release();
        _signals.Dispose();
        Session.Dispose();
    }
}
