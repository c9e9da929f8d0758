using System.Net;
using System.Text.Json;
using Redoubt.Control.Environments;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Processes;

namespace Redoubt.Streaming;

/// <summary>The settings of a change stream's process (docs/reference/configuration.md).</summary>
internal sealed record StreamOptions
{
    public required StreamDefinition Definition { get; init; }

    public required DnsEndPoint Primary { get; init; }

    /// <summary>The gateway, through which the stream wakes a sleeping cluster; null if there is none.</summary>
    public DnsEndPoint? Gateway { get; init; }

    public string? PasswordFile { get; init; }

    public string? ServerTlsDir { get; init; }

    public required string ReaderSocket { get; init; }

    public string? KafkaSecretsDir { get; init; }

    public required IPEndPoint HttpListen { get; init; }

    public bool JsonLogs { get; init; }

    /// <summary>Whether the process only drops the slot, the publication and the pin.</summary>
    public bool Drop { get; init; }

    /// <summary>The pod's number. The process yields Kafka to a pod with a higher number. Null if pods are not numbered.</summary>
    public long? Generation { get; init; }

    /// <summary>A batch is committed when it has this many bytes of events. A transaction of up to half that size is never split.</summary>
    public int BatchBytes { get; init; } = 8 << 20;

    /// <summary>The number of connections that read a snapshot.</summary>
    public int SnapshotWorkers { get; init; } = Math.Clamp(Environment.ProcessorCount, 2, 4);

    /// <summary>The time between polls of the catalog and of storage, and between commits that only move the position.</summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The time between advances of the primary's slot, and between checks of an idle destination.</summary>
    public TimeSpan AdvanceInterval => 10 * PollInterval;

    public static StreamOptions Read(Settings settings)
    {
        var defaults = new StreamOptions
        {
            Definition = ParseDefinition(settings.Required(Variables.StreamDefinition)),
            Primary = ParseAddress(Variables.StreamPrimary, settings.Required(Variables.StreamPrimary)),
            Gateway = settings.Optional(Variables.StreamGateway) is { } gateway ? ParseAddress(Variables.StreamGateway, gateway) : null,
            PasswordFile = settings.Optional(Variables.SuperuserPasswordFile),
            ServerTlsDir = settings.Optional(Variables.ServerTlsDir),
            ReaderSocket = settings.Required(Variables.ReaderSocket),
            KafkaSecretsDir = settings.Optional(Variables.KafkaSecretsDir),
            HttpListen = settings.EndPoint(Variables.HttpListen),
            JsonLogs = settings.JsonLogs,
            Drop = settings.Number(Variables.StreamDrop, 0, 1, 0) == 1,
            Generation = settings.Optional(Variables.StreamGeneration) is null ? null
                : settings.Number(Variables.StreamGeneration, 0, int.MaxValue),
        };
        if (!ReaderSocketPath.IsValid(defaults.ReaderSocket))
        {
            throw new ConfigurationException(
                $"{Variables.ReaderSocket} is {UserText.Quote(defaults.ReaderSocket)}; {ReaderSocketPath.Rule}.");
        }

        if (!defaults.Drop && StreamRules.LoginProblem(defaults.Definition) is { } refusal)
        {
            throw new ConfigurationException($"{refusal}.");
        }

        return defaults with
        {
            BatchBytes = settings.Number("REDOUBT_STREAM_BATCH_BYTES", 4096, 256 << 20, defaults.BatchBytes),
            SnapshotWorkers = settings.Number("REDOUBT_STREAM_SNAPSHOT_WORKERS", 1, 16, defaults.SnapshotWorkers),
        };
    }

    private static StreamDefinition ParseDefinition(string json)
    {
        StreamDefinition? definition;
        try
        {
            definition = StreamFormats.Read(json);
        }
        catch (JsonException e)
        {
            throw new ConfigurationException($"{Variables.StreamDefinition} is not a stream's definition in JSON: {e.Message}");
        }

        string? problem = definition is null ? "It is null" : StreamRules.ProblemOf(definition);
        return problem is null ? definition! : throw new ConfigurationException($"{Variables.StreamDefinition} is invalid. {problem}.");
    }

    private static DnsEndPoint ParseAddress(string variable, string text) => HostAndPort.Parse(text)
        ?? throw new ConfigurationException($"{variable} is {UserText.Quote(text)}; write host:port, such as db-rw:5432.");
}
