namespace Redoubt.History.Recovery;

/// <summary>An object of the past state that was dropped together with another one.</summary>
/// <param name="Relation">The relation that it is, or is a part of; 0 without one.</param>
/// <param name="Schema">The OID of its schema, or of its relation's; 0 without one.</param>
/// <param name="IsPart">It comes and goes with another object, and is not reported by itself.</param>
internal sealed record Dependent(CatalogObject Item, string Name, uint Relation, uint Schema, bool IsPart)
{
    /// <summary>The SQL of a default or constraint, as it was before the past state was changed.</summary>
    public string? Sql { get; init; }
}
