using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The login at the brokers.</summary>
public sealed record KafkaSaslSpec
{
    /// <summary>One of <see cref="Streams.KafkaTarget.SaslMechanisms"/>.</summary>
    [JsonPropertyName("mechanism")] public string Mechanism { get; init; } = "";

    /// <summary>Secret with <c>username</c> and <c>password</c>.</summary>
    [JsonPropertyName("secretName")] public string SecretName { get; init; } = "";
}
