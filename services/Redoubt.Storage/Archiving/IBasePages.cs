using Redoubt.Protocol;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Archiving;

/// <summary>The source of a base backup's relation pages.</summary>
internal interface IBasePages
{
    /// <summary>The pages that a pin has in a key range, in key order. It throws rather than leave one out.</summary>
    IAsyncEnumerable<BasePages> ReadAsync(SnapshotPin pin, KeyRange range, CancellationToken cancellation);

    /// <summary>The same for some partitions, from this copy's own store alone.</summary>
    IAsyncEnumerable<BasePages> ReadOwnAsync(string pin, KeyRange range, Partitions partitions, CancellationToken cancellation);
}
