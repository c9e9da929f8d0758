using Redoubt.Control.Streams;

namespace Redoubt.Local.Requests;

/// <summary>What may change in a stream. A null member stays as it is.</summary>
internal sealed record StreamChange
{
    /// <summary>The value of <see cref="Sasl"/> that turns SASL off.</summary>
    public const string NoSasl = "none";

    /// <summary>The tables to publish; an empty list means all tables.</summary>
    public IReadOnlyList<string>? Tables { get; init; }

    public bool? SkipTruncates { get; init; }

    public bool? PublishViaPartitionRoot { get; init; }

    /// <summary>Added to the stream's earlier requests, which may not be served yet.</summary>
    public IReadOnlyDictionary<string, string>? SnapshotRequests { get; init; }

    public IReadOnlyList<string>? Brokers { get; init; }

    public int? Partitions { get; init; }

    public int? ReplicationFactor { get; init; }

    public int? MaxEventBytes { get; init; }

    public bool? Tls { get; init; }

    /// <summary>A mechanism, or <see cref="NoSasl"/>.</summary>
    public string? Sasl { get; init; }

    /// <summary>Contents of the files that <see cref="KafkaTarget"/> names; others stay.</summary>
    public IReadOnlyDictionary<string, string>? Secrets { get; init; }

    /// <summary>The definition and its credentials after the change. Credentials that it no longer uses are left out.</summary>
    public (StreamDefinition Definition, Dictionary<string, string> Secrets) ApplyTo(
        StreamDefinition stream, IReadOnlyDictionary<string, string> stored)
    {
        stream = stream with
        {
            Tables = Tables ?? stream.Tables,
            SkipTruncates = SkipTruncates ?? stream.SkipTruncates,
            PublishViaPartitionRoot = PublishViaPartitionRoot ?? stream.PublishViaPartitionRoot,
            SnapshotRequests = SnapshotRequests?.UnionBy(stream.SnapshotRequests ?? SnapshotRequests, request => request.Key).ToDictionary()
                ?? stream.SnapshotRequests,
        };
        var secrets = new Dictionary<string, string>(stored);
        if (stream.Kafka is { } kafka)
        {
            stream = stream with { Kafka = ApplyTo(kafka, secrets) };
        }
        else if (this with { Tables = null, SkipTruncates = null, PublishViaPartitionRoot = null, SnapshotRequests = null }
            != new StreamChange())
        {
            // The change still sets something with the general options cleared, so it has an option for Kafka.
            throw CliException.Usage(
                $"Stream {stream.Name} writes to a folder", "leave out the options for brokers, topics, size, TLS and SASL.");
        }

        if ((StreamRules.ProblemOf(stream) ?? StreamRules.LoginProblem(stream)) is { } problem)
        {
            throw CliException.Usage($"{problem}.");
        }

        return (stream, secrets);
    }

    private KafkaTarget ApplyTo(KafkaTarget kafka, Dictionary<string, string> secrets)
    {
        kafka = kafka with
        {
            Brokers = Brokers ?? kafka.Brokers,
            Partitions = Partitions ?? kafka.Partitions,
            ReplicationFactor = ReplicationFactor ?? kafka.ReplicationFactor,
            MaxEventBytes = MaxEventBytes ?? kafka.MaxEventBytes,
            Tls = Tls ?? kafka.Tls,
            SaslMechanism = Sasl == NoSasl ? null : Sasl ?? kafka.SaslMechanism,
        };
        string[] forTls = [KafkaTarget.AuthoritiesFile, KafkaTarget.CertificateFile, KafkaTarget.KeyFile];
        string[] forSasl = [KafkaTarget.UserFile, KafkaTarget.PasswordFile];
        foreach (string unused in (kafka.Tls ? [] : forTls).Concat(kafka.SaslMechanism is null ? forSasl : []))
        {
            secrets.Remove(unused);
        }

        foreach (var (file, text) in Secrets ?? new Dictionary<string, string>())
        {
            bool isUsed = (kafka.Tls && forTls.Contains(file)) || (kafka.SaslMechanism is not null && forSasl.Contains(file));
            if (!isUsed)
            {
                throw CliException.Usage(forTls.Contains(file)
                    ? "Certificates are used only with TLS; leave out --tls off."
                    : $"A user and a password are used only with SASL; add --sasl {string.Join('|', KafkaTarget.SaslMechanisms)}.");
            }

            secrets[file] = text;
        }

        return kafka.SaslMechanism is null || forSasl.All(secrets.ContainsKey) ? kafka
            : throw CliException.Usage("SASL needs a user and a password", "give --user, and --password-file or REDOUBT_KAFKA_PASSWORD.");
    }
}
