namespace Redoubt.Control.Streams;

/// <summary>How a change stream reaches Kafka. Credentials are files in <c>REDOUBT_KAFKA_SECRETS_DIR</c>.</summary>
public sealed record KafkaTarget
{
    /// <summary>PEM certificates of the CAs that sign the brokers'; without the file, the system's are trusted.</summary>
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

    /// <summary>The SASL user; null: it is in <see cref="UserFile"/>.</summary>
    public string? SaslUser { get; init; }

    /// <summary>Partitions of a topic that the stream creates; null: the broker's default.</summary>
    public int? Partitions { get; init; }

    /// <summary>Replicas of a topic that the stream creates; null: three, or as many as there are brokers.</summary>
    public int? ReplicationFactor { get; init; }

    /// <summary>The most bytes of an event's key and value together; null: 1 MiB.</summary>
    public int? MaxEventBytes { get; init; }
}
