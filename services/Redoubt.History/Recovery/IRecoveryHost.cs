using Redoubt.History.Changes;
using Redoubt.History.Servers;

namespace Redoubt.History.Recovery;

/// <summary>What a recovery needs of the cluster, beside the two databases.</summary>
internal interface IRecoveryHost
{
    /// <summary>Of the past state, for <see cref="Mark.From"/>.</summary>
    ulong SourceLsn { get; }

    /// <summary>The command that recovers these tables from the same point and database.</summary>
    Remedy Recovery(IEnumerable<string> tables, bool replace);

    /// <summary>Saves the present state, and returns the sentence that says how to get back to it.</summary>
    Task<string> KeepPresentAsync(CancellationToken cancellation);

    /// <summary>
    /// Whether a table had been dropped before the transaction of a row's <c>xmin</c> committed; false if the history does not tell.
    /// The transaction of <c>--before</c> counts as later, because it is the mistake that the user takes back.
    /// </summary>
    Task<bool> WasGoneBeforeAsync(uint table, uint xmin, CancellationToken cancellation);

    /// <summary>
    /// The database's last state in which a sequence has a file, and the file that it has next, which is null if it is dropped. The state
    /// lasts until the next call. Null if the history does not tell.
    /// </summary>
    Task<(Database State, FileId? Next)?> LastStateAsync(uint sequence, FileId file, CancellationToken cancellation);
}
