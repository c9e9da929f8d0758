using Redoubt.History.Changes;

namespace Redoubt.History.Undo;

/// <summary>Whether a transaction is in force or undone, after all undos and their undos.</summary>
/// <param name="Latest">The last transaction that took it back or repeated it, or else itself.</param>
/// <param name="IsUndone">The latest transaction has the opposite effect.</param>
/// <param name="Roots">The users' own transactions that it stands for.</param>
internal sealed record Standing(Commit Latest, bool IsUndone, IReadOnlySet<ulong> Roots)
{
    /// <summary>A repetition may have skipped rows, so that some which the transaction deleted are still there.</summary>
    public bool IsPartlyRedone { get; init; }

    /// <summary>One of the undos was also that of another transaction.</summary>
    public bool IsShared { get; init; }
}
