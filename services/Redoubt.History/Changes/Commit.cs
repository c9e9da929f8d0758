using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Changes;

/// <summary>A committed transaction.</summary>
/// <param name="Xid">As <c>txid_current()</c> prints it.</param>
/// <param name="End">The LSN at which its commit record ends. <c>End - 1</c> is the last state without the transaction.</param>
internal sealed record Commit(ulong Xid, DateTimeOffset Time, uint DatabaseOid, ulong End)
{
    /// <summary>The marks that an undo or a recovery has written; see <see cref="Mark"/>.</summary>
    public IReadOnlyList<ulong> Marks { get; init; } = [];

    /// <summary>The XIDs of the transactions that this one undoes.</summary>
    public IEnumerable<ulong> Undoes => Marks.Where(Mark.IsXid);

    /// <summary>No other transaction that changed a catalog committed between this LSN and <see cref="End"/>.</summary>
    public ulong CatalogEnd { get; init; }

    /// <summary>If it dropped files: OIDs of the relations that it locked exclusively.</summary>
    public IReadOnlyList<uint> Locked { get; init; } = [];

    /// <summary>Numbers of the files in which it updated or deleted rows.</summary>
    public IReadOnlyList<uint> Edited { get; init; } = [];

    public static Commit Of(CommittedTransaction found) => new(found.Xid, TransactionTime.ToMoment(found.Time), found.Database, found.End)
    {
        Marks = [.. found.Undoes],
        CatalogEnd = found.CatalogEnd,
        Locked = [.. found.Locked],
        Edited = [.. found.Files.Where(file => file.Updated + file.Deleted > 0).Select(file => file.File.Rel)],
    };
}
