using Redoubt.Control.Resources;
using Redoubt.Control.Streams;

#pragma warning disable CA1716 // Operator is a keyword of Visual Basic only; the finding goes to the first file of the namespace.
namespace Redoubt.Operator.Planning.Streams;
#pragma warning restore CA1716

/// <summary>A user's Secret that a stream's pod mounts.</summary>
/// <param name="Field">The field that names it.</param>
/// <param name="Name">Its name.</param>
/// <param name="Keys">The keys that it must have; the process finds each as a file of that name.</param>
public sealed record KafkaSecret(string Field, string Name, IReadOnlyList<string> Keys)
{
    /// <summary>All that a spec names.</summary>
    public static IReadOnlyList<KafkaSecret> Of(ChangeStreamSpec spec)
    {
        (string Field, string? Name, string[] Keys)[] all =
        [
            ("tls.caSecretName", spec.Kafka?.Tls?.CaSecretName, [KafkaTarget.AuthoritiesFile]),
            ("tls.clientSecretName", spec.Kafka?.Tls?.ClientSecretName, [KafkaTarget.CertificateFile, KafkaTarget.KeyFile]),
            ("sasl.secretName", spec.Kafka?.Sasl?.SecretName, [KafkaTarget.UserFile, KafkaTarget.PasswordFile]),
        ];
        return [.. all.Where(s => s.Name is not null).Select(s => new KafkaSecret($"spec.kafka.{s.Field}", s.Name!, s.Keys))];
    }
}
