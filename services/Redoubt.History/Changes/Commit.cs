namespace Redoubt.History.Changes;

/// <summary>A committed transaction.</summary>
/// <param name="Xid">As <c>txid_current()</c> prints it.</param>
/// <param name="Time">Of its commit.</param>
/// <param name="DatabaseOid">Where it ran.</param>
/// <param name="End">Of its commit record: the first state that has it. <c>End - 1</c> is the last state that lacks it.</param>
internal sealed record Commit(ulong Xid, DateTimeOffset Time, uint DatabaseOid, ulong End)
{
    /// <summary>Prefix of the transactional WAL message with which an undo names its transaction. The content is that XID in digits.</summary>
    public const string UndoPrefix = "redoubt.undo";

    /// <summary>The transaction that it is an undo of.</summary>
    public ulong? Undoes { get; init; }
}
