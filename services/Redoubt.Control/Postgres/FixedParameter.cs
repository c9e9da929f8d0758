namespace Redoubt.Control.Postgres;

/// <summary>A parameter that the user may not set, or only to some values.</summary>
/// <param name="Name">In lower case.</param>
/// <param name="Reason">Why, as a clause.</param>
/// <param name="Value">What every server runs with; null: PostgreSQL's default, or what the agent works out.</param>
/// <param name="Allowed">The values that the user may choose from, in lower case; null: none.</param>
/// <param name="IsTolerated">
/// A manifest may not have it, but local clusters of earlier releases do: the agent leaves it out with a warning and takes the others.
/// </param>
public sealed record FixedParameter(
    string Name, string Reason, string? Value = null, IReadOnlyList<string>? Allowed = null, bool IsTolerated = false);
