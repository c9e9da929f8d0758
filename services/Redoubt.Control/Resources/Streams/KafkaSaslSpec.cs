using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The login at the brokers.</summary>
public sealed record KafkaSaslSpec
{
    /// <summary>One of <see cref="Streams.KafkaTarget.SaslMechanisms"/>.</summary>
    [JsonPropertyName("mechanism")] public string Mechanism { get; init; } = "";

    /// <summary>Secret with the password, and with the user unless <see cref="Username"/> is set.</summary>
    [JsonPropertyName("secretName")] public string SecretName { get; init; } = "";

    /// <summary>Null: the user is in the Secret.</summary>
    [JsonPropertyName("username")] public string? Username { get; init; }

    /// <summary>Null: <c>username</c>.</summary>
    [JsonPropertyName("usernameKey")] public string? UsernameKey { get; init; }

    /// <summary>Null: <c>password</c>.</summary>
    [JsonPropertyName("passwordKey")] public string? PasswordKey { get; init; }
}
