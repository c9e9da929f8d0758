using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.History.Changes;

/// <summary>A committed transaction.</summary>
/// <param name="Xid">As <c>txid_current()</c> prints it.</param>
/// <param name="End">Of its commit record: the first state that has it. <c>End - 1</c> is the last state that lacks it.</param>
internal sealed record Commit(ulong Xid, DateTimeOffset Time, uint DatabaseOid, ulong End)
{
    /// <summary>What it says of itself if it is an undo or a recovery; see <see cref="Mark"/>.</summary>
    public IReadOnlyList<ulong> Marks { get; init; } = [];

    /// <summary>The transactions that it is an undo of.</summary>
    public IEnumerable<ulong> Undoes => Marks.Where(Mark.IsXid);

    /// <summary>No other transaction that changed a catalog committed between here and <see cref="End"/>.</summary>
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
