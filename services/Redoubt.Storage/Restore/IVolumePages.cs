using Redoubt.Protocol.V1;
using Redoubt.Storage.Pages.Bases;

namespace Redoubt.Storage.Restore;

/// <summary>A group of a volume as it was at one LSN, and the log behind it that belongs to what is asked for. Errors are <see cref="Grpc.Core.RpcException"/>s.</summary>
internal interface IVolumePages : IRemotePages
{
    /// <summary>Where the log ends that <see cref="LogAsync"/> gives (volume LSN); 0: there is none, the pages are of the moment that is asked for.</summary>
    ulong LogEnd { get; }

    /// <summary>Everything but the pages of relations.</summary>
    IAsyncEnumerable<BaseChunk> BaseAsync(CancellationToken cancellation);

    /// <summary>Log frames from an LSN on (0: the pages' LSN); the first may begin earlier, and the last may reach beyond <see cref="LogEnd"/>.</summary>
    IAsyncEnumerable<ReadOnlyMemory<byte>> LogAsync(ulong from, CancellationToken cancellation);
}
