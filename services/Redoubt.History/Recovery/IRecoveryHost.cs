using Redoubt.History.Changes;
using Redoubt.History.Servers;

namespace Redoubt.History.Recovery;

/// <summary>What a recovery needs of the cluster, beside the two databases.</summary>
internal interface IRecoveryHost
{
    /// <summary>Saves the present state, and returns the sentence that says how to get back to it.</summary>
    Task<string> KeepPresentAsync(CancellationToken cancellation);

    /// <summary>The database's last state that has a file of the past state; null if the history does not tell.</summary>
    Task<Database?> BeforeDropAsync(FileId file, CancellationToken cancellation);
}
