using Redoubt.Control.Streams;

namespace Redoubt.Control.Environments;

/// <summary>The environment variables of a change stream's process. A null member leaves its variable unset.</summary>
public sealed record StreamEnvironment
{
    public required StreamDefinition Definition { get; init; }

    /// <summary><c>host:port</c> of the primary. The address must stay valid after a failover.</summary>
    public required string Primary { get; init; }

    /// <summary><c>host:port</c> of a gateway, which wakes a sleeping cluster.</summary>
    public string? Gateway { get; init; }

    public string? SuperuserPasswordFile { get; init; }

    /// <summary>Folder whose <c>ca.crt</c> verifies the primary.</summary>
    public string? ServerTlsDir { get; init; }

    /// <summary>The Unix socket on which the stream's reader, the replica that decodes WAL for it, takes orders.</summary>
    public required string ReaderSocket { get; init; }

    /// <summary>Folder with the files that <see cref="KafkaTarget"/> names.</summary>
    public string? KafkaSecretsDir { get; init; }

    /// <summary><c>host:port</c> for status and metrics.</summary>
    public required string HttpListen { get; init; }

    /// <summary><c>json</c> makes the process log one JSON object per line.</summary>
    public string? LogFormat { get; init; }

    /// <summary>True: the process drops the stream's slot, publication and pin, and publishes nothing.</summary>
    public bool? Drop { get; init; }

    /// <summary>The variables. Their order is part of a pod's hash: changing it restarts every stream.</summary>
    public IEnumerable<KeyValuePair<string, string>> ToVariables() => new VariableList
    {
        { Variables.StreamDefinition, StreamFormats.Write(Definition) },
        { Variables.StreamPrimary, Primary },
        { Variables.StreamGateway, Gateway },
        { Variables.SuperuserPasswordFile, SuperuserPasswordFile },
        { Variables.ServerTlsDir, ServerTlsDir },
        { Variables.ReaderSocket, ReaderSocket },
        { Variables.KafkaSecretsDir, KafkaSecretsDir },
        { Variables.HttpListen, HttpListen },
        { Variables.LogFormat, LogFormat },
        { Variables.StreamDrop, Drop switch { true => "1", false => "", null => null } },
    };
}
