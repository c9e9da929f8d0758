using Redoubt.Archive;
using Redoubt.Control.Restores;
using Redoubt.Protocol;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Restore;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>The base backup at which the archived history begins.</summary>
/// <param name="Time">No transaction in it ended later.</param>
/// <param name="Gap">Why no earlier one serves; null: it is the first.</param>
internal sealed record ChainStart(VolumeArchive Archive, ulong At, long Time, string? Gap)
{
    /// <summary>Reads the transaction counters with which the first summary begins.</summary>
    /// <exception cref="ArchiveException">The base backup has no exact counters.</exception>
    public OpenTransactions Open(CancellationToken cancellation)
    {
        var pages = new ArchivedPages(Archive, 0, new ArchivePoint("", null, At, At));
        ulong next = 0;
        foreach (var chunk in pages.BaseAsync(cancellation).ToBlockingEnumerable(cancellation))
        {
            StoreRows.ForEach(chunk.Rows.Span, (key, value) =>
            {
                if (key[0] == StoreKeys.Control && !Counters.AreStale(value, StoreKeys.LsnOf(key)))
                {
                    next = Math.Max(1, ControlState.Decode(value).NextFullXid);
                }
            });
            if (next != 0)
            {
                return new OpenTransactions { NextXid = next, WholeFrom = next, CatalogEnd = At };
            }
        }

        throw new ArchiveException($"the base backup at {new Lsn(At)} has no exact transaction counters");
    }
}
