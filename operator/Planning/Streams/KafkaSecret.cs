using Redoubt.Control.Resources;
using Redoubt.Control.Streams;

namespace Redoubt.Operator.Planning.Streams;

/// <summary>A user's Secret that a stream's pod mounts.</summary>
/// <param name="Field">The spec field that names the Secret.</param>
/// <param name="Files">The keys that the Secret must have.</param>
public sealed record KafkaSecret(string Field, string Name, IReadOnlyList<KafkaSecretFile> Files)
{
    /// <summary>The Secrets that a spec names.</summary>
    public static IReadOnlyList<KafkaSecret> Of(ChangeStreamSpec spec)
    {
        var (tls, sasl) = (spec.Kafka?.Tls, spec.Kafka?.Sasl);
        KafkaSecretFile[] user = sasl?.Username is not null ? []
            : [File(KafkaTarget.UserFile, sasl?.UsernameKey, "sasl.usernameKey or spec.kafka.sasl.username")];
        (string Field, string? Name, KafkaSecretFile[] Files)[] all =
        [
            ("tls.caSecretName", tls?.CaSecretName, [File(KafkaTarget.AuthoritiesFile, tls?.CaKey, "tls.caKey")]),
            ("tls.clientSecretName", tls?.ClientSecretName,
            [
                File(KafkaTarget.CertificateFile, tls?.CertificateKey, "tls.certificateKey"),
                File(KafkaTarget.KeyFile, tls?.PrivateKeyKey, "tls.privateKeyKey"),
            ]),
            ("sasl.secretName", sasl?.SecretName, [.. user, File(KafkaTarget.PasswordFile, sasl?.PasswordKey, "sasl.passwordKey")]),
        ];
        return [.. all.Where(s => s.Name is not null).Select(s => new KafkaSecret($"spec.kafka.{s.Field}", s.Name!, s.Files))];

        static KafkaSecretFile File(string name, string? key, string field) => new(name, key ?? name, $"spec.kafka.{field}");
    }
}
