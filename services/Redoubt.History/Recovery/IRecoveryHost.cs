using Redoubt.History.Changes;
using Redoubt.History.Servers;

namespace Redoubt.History.Recovery;

/// <summary>What a recovery needs from the cluster, besides the past and the live database.</summary>
internal interface IRecoveryHost
{
    /// <summary>The past state's LSN, for <see cref="Mark.From"/>.</summary>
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
    /// The database's last state in which a sequence has this file, and the sequence's next file (null if it is dropped). The state is
    /// valid until the next call. The result is null if the history does not have it.
    /// </summary>
    Task<(Database State, FileId? Next)?> LastStateAsync(uint sequence, FileId file, CancellationToken cancellation);
}
