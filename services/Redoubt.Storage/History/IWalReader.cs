using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Is given the records of a range by <see cref="DurableWal.Read"/>.</summary>
internal interface IWalReader
{
    /// <param name="record">Valid during the call.</param>
    /// <param name="isOfGroupZero">Group 0 has it.</param>
    void Take(in WalRecord record, bool isOfGroupZero);

    /// <summary>An import has changed pages without records.</summary>
    void TakeImport();
}
