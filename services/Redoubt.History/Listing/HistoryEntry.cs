using Redoubt.History.Changes;
using Redoubt.Protocol.V1;

namespace Redoubt.History.Listing;

/// <summary>One line of <c>history</c>: a committed transaction, with names in place of files.</summary>
/// <param name="Database">Its name at that time.</param>
internal sealed record HistoryEntry(CommittedTransaction Commit, string Database)
{
    /// <summary>The XIDs of the transactions that this one undoes.</summary>
    public List<ulong> Undone { get; } = [.. Commit.Undoes.Where(Mark.IsXid)];

    /// <summary>The transaction matches the table or database filter only because some of its changes are not known.</summary>
    public bool MayNotMatch { get; init; }

    public List<TableRows> Tables { get; } = [];

    public List<string> Dropped { get; } = [];

    public List<string> Truncated { get; } = [];

    /// <summary>Tables whose rows were copied into a new file, as by <c>VACUUM FULL</c> or a change of a column's type.</summary>
    public List<string> Rewritten { get; } = [];

    public List<string> DroppedDatabases { get; } = [];

    public long Rows => Tables.Sum(table => table.Inserted + table.Updated + table.Deleted);

    /// <summary>False if only catalogs, indexes or too few rows changed. True if uncounted rows may have been removed.</summary>
    public bool IsWorthListing(ulong minRows) => Commit.Partial || Dropped.Count + Truncated.Count + DroppedDatabases.Count > 0
        || ((ulong)Rows >= minRows && Tables.Count + Rewritten.Count + Commit.Undoes.Count > 0);
}
