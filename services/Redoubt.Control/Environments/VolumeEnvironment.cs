using Redoubt.Protocol;

namespace Redoubt.Control.Environments;

/// <summary>The environment variables that storage and compute share. A null member leaves its variable unset.</summary>
public sealed record VolumeEnvironment
{
    public required string Volume { get; init; }

    /// <summary>Copies, quorums and protection groups.</summary>
    public required VolumeShape Shape { get; init; }

    /// <summary>Major version of PostgreSQL.</summary>
    public required int PgVersion { get; init; }

    /// <summary>URLs of the storage processes, in the order of the copies.</summary>
    public required IReadOnlyList<string> Endpoints { get; init; }

    /// <summary>Whether the processes use mutual TLS.</summary>
    public bool? Tls { get; init; }

    /// <summary>Folder with the process's certificate, its key and the CA.</summary>
    public string? TlsDir { get; init; }

    /// <summary><c>json</c> makes the process log one JSON object per line.</summary>
    public string? LogFormat { get; init; }

    /// <summary>File with a secret token. If set, the process accepts fault injection (drills) from callers that send the token.</summary>
    public string? DrillTokenFile { get; init; }

    /// <summary>The variables. Their order is part of a pod's hash: changing it restarts every pod.</summary>
    public IEnumerable<KeyValuePair<string, string>> ToVariables() => new VariableList
    {
        { Variables.Volume, Volume },
        { Variables.Copies, Shape.Copies },
        { Variables.WriteQuorum, Shape.WriteQuorum },
        { Variables.ReadQuorum, Shape.ReadQuorum },
        { Variables.Groups, Shape.Groups },
        { Variables.PgVersion, PgVersion },
        { Variables.Segments, string.Join(',', Endpoints.Select((url, index) => $"{StorageEnvironment.NameOf(index)}={url}")) },
        { Variables.Tls, Tls switch { true => "on", false => "off", null => null } },
        { Variables.TlsDir, TlsDir },
        { Variables.LogFormat, LogFormat },
        { Variables.Drills, DrillTokenFile is null ? null : "1" },
        { Variables.DrillTokenFile, DrillTokenFile },
    };
}
