using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>The tables that a <see cref="PastCatalog"/> must have, beside their ancestors: by file, and by OID.</summary>
internal sealed record TableKeys(HashSet<RelFileLocator> Files, IReadOnlyCollection<uint> Oids);
