using System.Runtime.CompilerServices;
using Redoubt.History.Changes;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>
/// Finds the files that a table name stood for in one database, going back in time. A table that had the name is followed to its earlier
/// names, and includes the partitions and children that it had at each time. The commits that changed a catalog divide the history into
/// <em>periods</em>. Either each period is looked up in the catalog's indexes, or whole catalogs are read to bisect a range of periods,
/// whichever is cheaper.
/// </summary>
internal sealed class TableSearch(HistoryCopies copies, CatalogReader reader, (string? Schema, string Name) name)
{
    /// <summary>An index lookup costs about as much as reading this many blocks of <c>pg_class</c>, plus one for each table.</summary>
    private const int LookupBlocks = 16;

    /// <summary>The OIDs of the tables that have had the name in any period so far.</summary>
    private readonly HashSet<uint> _followed = [];

    /// <summary>Whether the name may have a <c>\xNN</c> escape of <see cref="SqlNames.Decode"/>, which an index cannot look up.</summary>
    private readonly bool _isEscaped = $"{name.Schema}{name.Name}".Contains('\\', StringComparison.Ordinal);

    public bool HasFound => _followed.Count > 0;

    /// <summary>Collects the qualified names of the matching tables that have children. A history entry names only the child.</summary>
    public required ISet<string> Parents { get; init; }

    /// <summary>The name matches as a substring, so no index helps.</summary>
    public bool IsPart { get; init; }

    /// <summary>Returns ranges of commits, newest first, each with the files that the matching tables have in that range.</summary>
    public async IAsyncEnumerable<(ulong After, ulong UpTo, HashSet<RelFileLocator> Files)> RangesAsync(
        CatalogChangesRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var changes = await copies.AskAsync((to, with) => to.ListCatalogChangesAsync(request, with), cancellation);

        // Period i lies before change i, and is read at its last LSN. The stack has the ranges of periods that are still to be returned.
        int count = changes.Ends.Count;
        var pending = new Stack<(int First, int Last, PastCatalog? AtFirst, PastCatalog? AtLast)>();
        for (int first = 0, last = 0; last <= count; last++)
        {
            // A table may come and go between two catalogs that look equal, but that drops a file. So a range ends at each commit that has
            // dropped one.
            if (last == count || changes.Drops[last])
            {
                pending.Push((first, last, null, null));
                first = last + 1;
            }
        }

        // This read sets reader.ClassBlocks.
        await reader.ReadAsync(request.UpTo, new TableKeys([], []), cancellation);
        // The files of the period after the current one, which was handled before it.
        HashSet<RelFileLocator> later = [];
        while (pending.TryPop(out var periods))
        {
            var (first, last) = (periods.First, periods.Last);
            // Index lookups are used if one for each period of the range costs less than reading all of pg_class.
            bool looksUp = !_isEscaped && !IsPart && (last - first + 1L) * (LookupBlocks + later.Count) < reader.ClassBlocks;
            if (looksUp && first < last)
            {
                // A lookup says nothing of other periods, in which any table may have had the name.
                pending.Push((first, last - 1, periods.AtFirst, null));
                first = last;
            }

            var atLast = periods.AtLast ?? await ReadAsync(last, looksUp ? new TableKeys([], _followed) { Family = name } : null);
            var atFirst = first == last ? atLast : periods.AtFirst ?? await ReadAsync(first);
            // If the catalogs at the two ends differ, bisect. The later half is pushed last, so that it is handled first.
            if (first < last && atFirst.Fingerprint != atLast.Fingerprint)
            {
                int middle = (first + last) / 2;
                pending.Push((first, middle, atFirst, middle == first ? atFirst : null));
                pending.Push((middle + 1, last, null, atLast));
                continue;
            }

            var files = FilesOf(atLast);
            ulong after = first == 0 ? changes.After : changes.Ends[first - 1], upTo = last == count ? request.UpTo : changes.Ends[last];
            if (last < count && !later.IsSubsetOf(files))
            {
                // The commit that ends the period may have written into files that only the next one knows.
                yield return (upTo - 1, upTo, [.. files, .. later]);
                upTo--;
            }

            if (files.Count > 0 && after < upTo)
            {
                yield return (after, upTo, files);
            }

            later = files;
        }

        Task<PastCatalog> ReadAsync(int period, TableKeys? wanted = null) =>
            reader.ReadAsync(period == count ? request.UpTo : changes.Ends[period] - 1, wanted, cancellation);
    }

    private bool Matches(PastCatalog catalog, PastTable table) =>
        IsPart ? catalog.NameOf(table).Contains(name.Name, StringComparison.OrdinalIgnoreCase) : catalog.IsNamed(table, name);

    /// <summary>
    /// The files of the followed tables and of their descendants. Tables that have the name in this catalog are followed from now on.
    /// </summary>
    private HashSet<RelFileLocator> FilesOf(PastCatalog catalog)
    {
        _followed.UnionWith(catalog.Tables.Where(table => table.IsListed && Matches(catalog, table)).Select(table => table.Oid));
        Parents.UnionWith(catalog.Tables.Where(table => table.Parent == 0).SelectMany(catalog.Ancestors)
            .Where(table => Matches(catalog, table)).Select(catalog.NameOf));
        return
        [
            .. catalog.Tables.Where(table => table.File.RelNumber != 0)
                .Where(table => catalog.Ancestors(table).Prepend(table).Any(t => _followed.Contains(t.Oid))).Select(table => table.File),
        ];
    }
}
