using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>The tables that a <see cref="PastCatalog"/> must have, beside their ancestors: by file, and by OID.</summary>
internal sealed record TableKeys(HashSet<RelFileLocator> Files, IReadOnlyCollection<uint> Oids)
{
    /// <summary>Also the tables of this name, in any schema if it has none, and the descendants of all.</summary>
    public (string? Schema, string Name)? Family { get; init; }
}
