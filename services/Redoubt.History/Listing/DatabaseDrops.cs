using Redoubt.History.Changes;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>
/// Finds the last state that still has a dropped database. That is not the state just before the commit: <c>DROP DATABASE</c> marks the
/// database as invalid and removes its files earlier.
/// </summary>
internal static class DatabaseDrops
{
    /// <summary>Returns the given LSN, or the last LSN before the drop if one is under way there.</summary>
    /// <exception cref="PastGoneException">Storage does not keep that LSN.</exception>
    public static async Task<ulong> BeforeAsync(HistoryCopies copies, string name, ulong lsn, CancellationToken cancellation)
    {
        var (reader, oldest) = await OpenAsync(copies, cancellation);
        var catalog = await reader.ReadAsync(lsn, cancellation);
        uint oid = catalog.Databases.FirstOrDefault(oid => catalog.DatabaseName(oid) == name);
        return catalog.IsBeingDropped(oid) ? await SearchAsync(reader, oid, oldest < lsn ? oldest : 0, lsn, cancellation) : lsn;
    }

    /// <summary>The last LSN that has a database, if it is dropped after the given LSN; otherwise null.</summary>
    /// <exception cref="PastGoneException">The history does not reach back so far.</exception>
    public static async Task<ulong?> LastAsync(HistoryCopies copies, uint database, ulong after, CancellationToken cancellation)
    {
        var request = new ListTransactionsRequest { Root = copies.Root, After = after, Limit = 1, Databases = { database } };
        var found = await copies.AskAsync((to, with) => to.ListTransactionsAsync(request, with), cancellation);
        return found.Transactions is [var drop] && drop.DroppedDatabases.Contains(database)
            ? await SearchAsync((await OpenAsync(copies, cancellation)).Reader, database, after, drop.End - 1, cancellation) : null;
    }

    private static async Task<(CatalogReader Reader, ulong Oldest)> OpenAsync(HistoryCopies copies, CancellationToken cancellation)
    {
        var reach = await copies.AskAsync((to, with) => to.GetReachAsync(new() { Root = copies.Root }, with), cancellation);
        return (new CatalogReader(copies, (PgVersion)reach.PgVersion, database: 0), reach.Oldest);
    }

    /// <summary>A binary search for the invalid mark. That is usually a few records before the commit, so the steps start small.</summary>
    private static async Task<ulong> SearchAsync(CatalogReader reader, uint oid, ulong valid, ulong marked, CancellationToken cancellation)
    {
        for (ulong step = 4096; valid + 1 < marked; step *= 2)
        {
            step = Math.Min(step, (marked - valid) / 2);
            ulong lsn = marked - step;
            (valid, marked) = (await reader.ReadAsync(lsn, cancellation)).IsBeingDropped(oid) ? (valid, lsn) : (lsn, marked);
        }

        return Math.Min(valid, marked);
    }
}
