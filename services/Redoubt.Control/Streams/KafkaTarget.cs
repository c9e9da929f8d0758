namespace Redoubt.Control.Streams;

/// <summary>How a change stream reaches Kafka. Credentials are files in <c>REDOUBT_KAFKA_SECRETS_DIR</c>.</summary>
public sealed record KafkaTarget
{
    /// <summary>PEM certificates of the CAs that sign the brokers' certificates. Without this file, the system's CAs are trusted.</summary>
    public const string AuthoritiesFile = "ca.crt";

    /// <summary>The client's PEM certificate, for mutual TLS.</summary>
    public const string CertificateFile = "tls.crt";

    /// <summary>The PEM key of <see cref="CertificateFile"/>.</summary>
    public const string KeyFile = "tls.key";

    public const string UserFile = "username";

    public const string PasswordFile = "password";

    public const int DefaultMaxEventBytes = 1 << 20;

    public static IReadOnlyList<string> SaslMechanisms { get; } = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];

    /// <summary>Bootstrap servers, each <c>HOST:PORT</c>.</summary>
    public required IReadOnlyList<string> Brokers { get; init; }

    /// <summary>Whether connections use TLS, with the broker's name verified.</summary>
    public bool Tls { get; init; }

    /// <summary>One of <see cref="SaslMechanisms"/>; null: no SASL.</summary>
    public string? SaslMechanism { get; init; }

    /// <summary>The SASL user name; null: the name is in <see cref="UserFile"/>.</summary>
    public string? SaslUser { get; init; }

    /// <summary>Partitions of a topic that the stream creates; null: the broker's default.</summary>
    public int? Partitions { get; init; }

    /// <summary>Replicas of a topic that the stream creates; null: three, or the number of brokers if that is lower.</summary>
    public int? ReplicationFactor { get; init; }

    /// <summary>The maximum size of an event's key and value together, in bytes; null: 1 MiB.</summary>
    public int? MaxEventBytes { get; init; }
}
