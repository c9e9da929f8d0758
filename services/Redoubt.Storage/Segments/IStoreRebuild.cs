using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Segments;

/// <summary>Makes a segment's pages anew from a peer's.</summary>
internal interface IStoreRebuild
{
    /// <summary>Which copy a rebuild that was interrupted copies from; -1: none was.</summary>
    int BegunFrom();

    /// <summary>Copies the peer's pages and makes them count.</summary>
    /// <param name="source">The peer.</param>
    /// <param name="learn">Learns of the truncations by which the peer's pages are made; before they count.</param>
    /// <param name="plan">What must be kept.</param>
    /// <param name="cancellation">Ends it; what was copied is kept.</param>
    Task RunAsync(Peer source, Func<Task> learn, RebuildPlan plan, CancellationToken cancellation);

    /// <summary>Only copies the peer's pages, into the folder <c>rebuild</c>, and opens them.</summary>
    Task<PageStore> CopyAsync(Peer source, CancellationToken cancellation);

    /// <summary>Removes that folder.</summary>
    void Abandon();

    /// <summary>Opens an empty store in its place.</summary>
    PageStore OpenEmpty();
}
