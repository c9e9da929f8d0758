using System.Collections.Immutable;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>The keys for which a store has every page of its remote base that a read can need.</summary>
/// <param name="Databases">Those that were copied ahead of their turn.</param>
internal readonly record struct LocalKeys(PageKey Below, ImmutableHashSet<DatabaseId> Databases)
{
    public bool Contains(in PageKey key) => key.CompareTo(Below) < 0 || Databases.Contains(key.Rel.Database);

    public bool Covers(KeyRange range)
    {
        var rest = range.NotBelow(Below);
        return rest.IsEmpty || (rest.First.Rel.Database == rest.End.Rel.Database && Contains(rest.First));
    }
}
