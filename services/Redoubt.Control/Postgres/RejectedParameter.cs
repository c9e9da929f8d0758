using System.Text.Json.Serialization;

namespace Redoubt.Control.Postgres;

/// <summary>A parameter that is not in force as it was set, and why.</summary>
/// <param name="Name">Its name; <c>pg_hba.conf</c> for that file, empty when no single line can be named.</param>
/// <param name="Value">As it was set, without quotes; null or empty when it cannot be shown.</param>
/// <param name="Reason">PostgreSQL's own sentence, or Redoubt's.</param>
public sealed record RejectedParameter(
    [property: JsonPropertyName("name")] string Name = "",
    [property: JsonPropertyName("value")] string? Value = null,
    [property: JsonPropertyName("reason")] string Reason = "")
{
    public override string ToString() => this switch
    {
        { Name: null or "" } => Reason,
        { Value: null or "" } => $"{Name}: {Reason}",
        _ => $"{Name} = {Value}: {Reason}",
    };
}
