using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Receives the records of a range from <see cref="DurableWal.Read"/>.</summary>
internal interface IWalReader
{
    /// <param name="record">Valid during the call.</param>
    void Take(in WalRecord record, bool isOfGroupZero);

    /// <summary>An import has changed pages without records.</summary>
    void TakeImport();
}
