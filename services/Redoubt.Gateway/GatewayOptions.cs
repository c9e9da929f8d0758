using System.Net;
using Redoubt.Control.Environments;
using Redoubt.Control.Values;
using Redoubt.Gateway.Startup;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.Tracing;

namespace Redoubt.Gateway;

/// <summary>The gateway's settings (docs/reference/configuration.md).</summary>
internal sealed record GatewayOptions
{
    private const int MaxMs = 24 * 60 * 60 * 1000;

    public string Name { get; init; } = "gateway";

    /// <summary>The cluster's gateway volume, or the id of the pool whose clusters share the gateway.</summary>
    public required string Volume { get; init; }

    /// <summary>The folder in which a shared gateway stores its clusters' settings; null if the gateway serves one cluster.</summary>
    public string? TenantsDir { get; init; }

    public required IPEndPoint Listen { get; init; }

    /// <summary>A second port for clients, which serves only branches and never the cluster itself; null without such a port.</summary>
    public IPEndPoint? BranchListen { get; init; }

    public required IPEndPoint LinkListen { get; init; }

    public required IPEndPoint HttpListen { get; init; }

    /// <summary>The certificate for links to agents; null: they use no TLS.</summary>
    public TlsIdentity? Tls { get; init; }

    /// <summary>The certificate that clients see; null: TLS is not offered.</summary>
    public ServerCertificateFiles? ServerTls { get; init; }

    /// <summary>The client ports of all gateways of the cluster.</summary>
    public IReadOnlyList<DnsEndPoint> Peers { get; init; } = [];

    /// <summary>The domains under which the TLS server name NAME.DOMAIN selects the branch NAME.</summary>
    public IReadOnlyList<string> Domains { get; init; } = [];

    public bool JsonLogs { get; init; }

    /// <summary>Chooses the commits that are traced; none without an exporter.</summary>
    public CommitSampler Commits { get; init; }

    /// <summary>The limit for sessions plus authenticated clients that wait for a backend.</summary>
    public int MaxClients { get; init; } = 20_000;

    /// <summary>The limit for connections without a startup packet, and separately for those that are not authenticated yet.</summary>
    public int MaxLogins { get; init; } = 4096;

    /// <summary>The default is <c>MAX_STARTUP_PACKET_LENGTH</c>, libpq/pqcomm.h.</summary>
    public int MaxStartupBytes { get; init; } = 10_000;

    /// <summary>The default is <c>PG_MAX_AUTH_TOKEN_LENGTH</c>, libpq/auth.h.</summary>
    public int MaxAuthenticationBytes { get; init; } = 65_535;

    /// <summary>The longest message of a client that has logged in. The default is <c>PQ_LARGE_MESSAGE_LIMIT</c>, libpq/libpq.h.</summary>
    public int MaxMessageBytes { get; init; } = Relay.MessageTracker.LargeMessageLimit;

    /// <summary>Applies to the startup packet, to each answer of a client, and to each login to PostgreSQL.</summary>
    public TimeSpan LoginTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a client waits for a ready primary.</summary>
    public TimeSpan WaitTimeout { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>How long a new gateway waits for an agent before it reports ready without one.</summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long logins are still accepted after SIGTERM.</summary>
    public TimeSpan StopDelay { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long open transactions may go on after <see cref="StopDelay"/>.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <exception cref="ConfigurationException">A setting is missing or invalid.</exception>
    public static GatewayOptions Read(Settings settings)
    {
        string? pool = settings.Optional(Variables.StoragePool);
        var defaults = new GatewayOptions
        {
            Volume = pool ?? settings.Required(Variables.Volume),
            TenantsDir = pool is null ? null : settings.Required(Variables.StoragePoolRunDir),
            Listen = settings.EndPoint(Variables.Listen),
            BranchListen = settings.Optional(Variables.BranchListen) is null ? null : settings.EndPoint(Variables.BranchListen),
            LinkListen = settings.EndPoint(Variables.LinkListen),
            HttpListen = settings.EndPoint(Variables.HttpListen),
        };
        try
        {
            return defaults with
            {
                Name = settings.Optional(Variables.Name) ?? Environment.MachineName,
                Tls = TlsSetting.Read(settings.Optional(Variables.TlsDir), settings.Optional(Variables.Tls), defaults.Volume, []),
                ServerTls = settings.Optional(Variables.ServerTlsDir) is { } folder ? new ServerCertificateFiles(folder) : null,
                Peers = [.. List(Variables.GatewayPeers).Select(ParsePeer)],
                Domains = [.. List(Variables.GatewayDomains).Select(ParseDomain)],
                JsonLogs = settings.JsonLogs,
                MaxClients = settings.Number("REDOUBT_GATEWAY_MAX_CLIENTS", 1, 1_000_000, defaults.MaxClients),
                MaxLogins = settings.Number("REDOUBT_GATEWAY_MAX_LOGINS", 1, 1_000_000, defaults.MaxLogins),
                MaxStartupBytes = settings.Number(
                    "REDOUBT_GATEWAY_MAX_STARTUP_BYTES", 512, defaults.MaxStartupBytes, defaults.MaxStartupBytes),
                MaxAuthenticationBytes = settings.Number(
                    "REDOUBT_GATEWAY_MAX_AUTH_BYTES", 512, defaults.MaxAuthenticationBytes, defaults.MaxAuthenticationBytes),
                MaxMessageBytes = settings.Number(
                    "REDOUBT_GATEWAY_MAX_MESSAGE_BYTES", 1024, defaults.MaxMessageBytes, defaults.MaxMessageBytes),
                LoginTimeout = Time("REDOUBT_GATEWAY_LOGIN_TIMEOUT_MS", 1, defaults.LoginTimeout),
                WaitTimeout = Time("REDOUBT_GATEWAY_WAIT_TIMEOUT_MS", 1, defaults.WaitTimeout),
                StopDelay = Time("REDOUBT_GATEWAY_STOP_DELAY_MS", 0, defaults.StopDelay),
                StopTimeout = Time("REDOUBT_GATEWAY_STOP_TIMEOUT_MS", 0, defaults.StopTimeout),
            };
        }
        catch (TlsFilesException e)
        {
            throw new ConfigurationException(e.Message);
        }

        string[] List(string key) =>
            settings.Optional(key)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

        TimeSpan Time(string key, int least, TimeSpan fallback) =>
            TimeSpan.FromMilliseconds(settings.Number(key, least, MaxMs, (int)fallback.TotalMilliseconds));
    }

    private static DnsEndPoint ParsePeer(string text) => HostAndPort.Parse(text)
        ?? throw new ConfigurationException(
            $"{Variables.GatewayPeers} has {UserText.Quote(text)}; write host:port, such as gateways:5432.");

    private static string ParseDomain(string text) => Uri.CheckHostName(text) == UriHostNameType.Dns
        ? text.TrimEnd('.')
        : throw new ConfigurationException(
            $"{Variables.GatewayDomains} has {UserText.Quote(text)}; write DNS names, such as db.example.com.");
}
