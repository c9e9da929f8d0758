namespace Redoubt.Control.Environments;

/// <summary>The environment variables of one gateway. A null member leaves its variable unset.</summary>
public sealed record GatewayEnvironment
{
    /// <summary>Name of the process; a pod takes it from its own name instead.</summary>
    public string? Name { get; init; }

    public required string Volume { get; init; }

    /// <summary>Folder with the certificate for the links to agents, its private key and the CA; null: links do not use TLS.</summary>
    public string? TlsDir { get; init; }

    /// <summary>Folder with the certificate that clients see, <c>tls.crt</c> and <c>tls.key</c>; null: TLS is not offered.</summary>
    public string? ServerTlsDir { get; init; }

    /// <summary><c>host:port</c> on which the gateway accepts clients.</summary>
    public required string Listen { get; init; }

    /// <summary><c>host:port</c> on which the gateway accepts the links of agents.</summary>
    public required string LinkListen { get; init; }

    /// <summary><c>host:port</c> for status and metrics.</summary>
    public required string HttpListen { get; init; }

    /// <summary>The client-facing <c>host:port</c> of all gateways of the cluster. A host name may resolve to several addresses.</summary>
    public string? Peers { get; init; }

    /// <summary>Domains whose subdomains name routes: the server name <c>ROUTE.DOMAIN</c> selects that route.</summary>
    public IReadOnlyList<string>? Domains { get; init; }

    /// <summary><c>json</c> makes the process log one JSON object per line.</summary>
    public string? LogFormat { get; init; }

    /// <summary>The variables. Their order is part of a pod's hash: changing it restarts every gateway.</summary>
    public IEnumerable<KeyValuePair<string, string>> ToVariables() => new VariableList
    {
        { Variables.Name, Name },
        { Variables.Volume, Volume },
        { Variables.Tls, TlsDir is null ? "off" : "on" },
        { Variables.TlsDir, TlsDir },
        { Variables.ServerTlsDir, ServerTlsDir },
        { Variables.Listen, Listen },
        { Variables.LinkListen, LinkListen },
        { Variables.HttpListen, HttpListen },
        { Variables.GatewayPeers, Peers },
        { Variables.GatewayDomains, Domains is null ? null : string.Join(',', Domains) },
        { Variables.LogFormat, LogFormat },
    };
}
