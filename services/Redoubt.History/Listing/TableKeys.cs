using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>The tables to read into a <see cref="PastCatalog"/>, by file and by OID. Their ancestors are read too.</summary>
internal sealed record TableKeys(HashSet<RelFileLocator> Files, IReadOnlyCollection<uint> Oids)
{
    /// <summary>Also the tables of this name, in any schema if it has none, and the descendants of all.</summary>
    public (string? Schema, string Name)? Family { get; init; }
}
