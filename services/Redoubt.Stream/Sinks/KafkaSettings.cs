using Confluent.Kafka;
using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Sinks;

/// <summary>Builds librdkafka's configuration for a stream, with the credentials that are in its secrets folder at that time.</summary>
internal sealed class KafkaSettings
{
    /// <summary>An upper bound of what a record batch with one record adds to that record's key and value.</summary>
    private const int FramingBytes = 1024;

    /// <summary>The size limit of a record batch that has several records.</summary>
    private const int FullBatchBytes = 1_000_000;

    private const int SmallestBatchBytes = 16 << 10;

    private const int LargestRequestBytes = 1_000_000_000;

    private readonly ClientConfig _common;
    private readonly string? _secretsDir;
    private readonly int _maxEventBytes;
    private readonly int _largestBatchBytes;

    /// <exception cref="StreamException">A secret is missing or cannot be read.</exception>
    public KafkaSettings(StreamDefinition definition, string? secretsDir)
    {
        var target = definition.Kafka!;
        _secretsDir = secretsDir;
        _maxEventBytes = MaxEventBytesOf(definition);
        _largestBatchBytes = LargestBatchBytesOf(definition);
        Brokers = string.Join(',', target.Brokers);
        TransactionalId = KafkaNames.TransactionalId(definition.TopicPrefix);
        _common = new ClientConfig
        {
            BootstrapServers = Brokers,
            ClientId = TransactionalId,
            EnableMetricsPush = false,
            AllowAutoCreateTopics = false,
            SocketKeepaliveEnable = true,
            ReconnectBackoffMs = 50,
            ReconnectBackoffMaxMs = 500,
            RetryBackoffMs = 20,
            LogThreadName = false,
            SecurityProtocol = (target.Tls, target.SaslMechanism) switch
            {
                (false, null) => SecurityProtocol.Plaintext,
                (true, null) => SecurityProtocol.Ssl,
                (false, _) => SecurityProtocol.SaslPlaintext,
                (true, _) => SecurityProtocol.SaslSsl,
            },
        };
        if (target.Tls)
        {
            _common.SslEndpointIdentificationAlgorithm = SslEndpointIdentificationAlgorithm.Https;
            _common.SslCaPem = Optional(KafkaTarget.AuthoritiesFile);
            if ((Optional(KafkaTarget.CertificateFile) ?? Optional(KafkaTarget.KeyFile)) is not null)
            {
                _common.SslCertificatePem = Required(KafkaTarget.CertificateFile, "A client certificate");
                _common.SslKeyPem = Required(KafkaTarget.KeyFile, "A client certificate");

                // Without a password, OpenSSL would ask a terminal for the passphrase of an encrypted key.
                _common.SslKeyPassword = "none";
            }
        }

        if (target.SaslMechanism is { } mechanism)
        {
            _common.Set("sasl.mechanism", mechanism);
            _common.SaslUsername = target.SaslUser ?? Required(KafkaTarget.UserFile, "SASL");
            _common.SaslPassword = Required(KafkaTarget.PasswordFile, "SASL");
        }
    }

    public string Brokers { get; }

    public string TransactionalId { get; }

    /// <summary>How long a call may go without progress.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The clock by which the client judges progress. librdkafka has its own.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public static int MaxEventBytesOf(StreamDefinition definition) =>
        Math.Min(definition.Kafka!.MaxEventBytes ?? KafkaTarget.DefaultMaxEventBytes, LargestRequestBytes - FramingBytes);

    /// <summary>No record batch of the stream is larger. A lower limit is the stream's alone, so raising it changes no topic.</summary>
    public static int LargestBatchBytesOf(StreamDefinition definition) =>
        Math.Max(MaxEventBytesOf(definition), KafkaTarget.DefaultMaxEventBytes) + FramingBytes;

    public ProducerConfig Producer() => new(Common())
    {
        TransactionalId = TransactionalId,
        TransactionTimeoutMs = 120_000,
        Acks = Acks.All,
        MessageMaxBytes = _largestBatchBytes,

        // librdkafka does not split a batch that the broker finds too large.
        BatchSize = Math.Clamp(_maxEventBytes, SmallestBatchBytes, FullBatchBytes),

        // A flush sends at once. So a long linger time only fills the batches, and keeps a commit's state records together.
        LingerMs = 500,
        QueueBufferingMaxKbytes = (32 << 10) + (_maxEventBytes >> 10),
        EnableBackgroundPoll = false,
        DeliveryReportFields = "none",
    };

    public ConsumerConfig Consumer() => new(Common())
    {
        // The client insists on a group. It is never joined, and gets no offsets.
        GroupId = TransactionalId,
        EnableAutoCommit = false,
        EnableAutoOffsetStore = false,
        IsolationLevel = IsolationLevel.ReadCommitted,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        EnablePartitionEof = true,
        FetchWaitMaxMs = 20,
        FetchErrorBackoffMs = 50,
        FetchQueueBackoffMs = 10,
        QueuedMaxMessagesKbytes = 8 << 10,
    };

    /// <summary>The configuration of a client whose metadata request for a topic makes the broker create that topic.</summary>
    public AdminClientConfig AutoCreator() => new(Common()) { AllowAutoCreateTopics = true };

    private static StreamException Refused(string message, Exception? cause = null) =>
        new(StreamReasons.DestinationRefused, message, cause);

    private Dictionary<string, string> Common() => new(_common);

    private string Required(string name, string purpose) =>
        Optional(name) ?? throw Refused($"{purpose} needs '{name}' among the stream's Kafka secrets: add it.");

    private string? Optional(string name)
    {
        try
        {
            string? text = _secretsDir is null ? null : File.ReadAllText(Path.Combine(_secretsDir, name)).TrimEnd('\r', '\n');
            if (text is not null && (text.Length == 0 || text.Contains('\0', StringComparison.Ordinal)))
            {
                throw Refused($"The Kafka secret '{name}' is empty or is not text: correct it.");
            }

            return text;
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Refused($"The Kafka secret '{name}' cannot be read: {e.Message.TrimEnd('.')}.", e);
        }
    }
}
