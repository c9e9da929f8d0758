namespace Redoubt.History.Schemas;

/// <summary>An object that differs between two states.</summary>
/// <param name="Change"><c>created</c>, <c>dropped</c>, <c>changed</c> or <c>renamed</c>.</param>
/// <param name="Kind">As <c>pg_dump</c> names it, in lower case.</param>
/// <param name="Name">The later name, if the object still exists.</param>
internal sealed record SchemaChange(string Change, string Kind, string Name)
{
    /// <summary>Null unless the object was renamed.</summary>
    public string? EarlierName { get; init; }

    /// <summary>Its earlier definition, if it had one that can be shown.</summary>
    public string? Before { get; init; }

    /// <summary>Its later definition, if it has one that can be shown.</summary>
    public string? After { get; init; }

    public string Subject => $"{Kind} {Name}";
}
