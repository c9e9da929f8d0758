using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>The source of WAL for one connection of a <see cref="ShimWalServer"/>.</summary>
internal interface IShimWalSession
{
    /// <summary>How long without a request it keeps what it has fetched.</summary>
    TimeSpan KeepFor { get; }

    /// <returns>
    /// The WAL from the start of the position's page, at most <see cref="ShimWalServer.MostAnswerBytes"/>. It is empty if that is missing,
    /// and valid until the next call.
    /// </returns>
    ReadOnlySpan<byte> Read(Lsn position, CancellationToken stop);

    /// <summary>Releases what it has fetched. It is also the last call.</summary>
    void Forget();
}
