using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>
/// Keeps the search for a past point running after its call is cancelled, so that a repeated request takes it over. Searching a large
/// or unresponsive archive takes longer than one call may. Thread-safe.
/// </summary>
internal sealed class PointSearches(TimeProvider time)
{
    /// <summary>A caller tries three copies before it comes back.</summary>
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Volume, string Parent, ulong Lsn, long UnixUs), Search> _abandoned = [];

    /// <summary>Starts a search, or takes over the one that a cancelled call with the same request has left.</summary>
    public async Task<BranchPoint> RunAsync(
        CreateBranchRequest request, Func<CancellationToken, Task<BranchPoint>> find, CancellationToken cancellation)
    {
        var key = (request.Volume, request.ParentVolume, request.Lsn, request.UnixUs);
        Search? search;
        lock (_gate)
        {
            _abandoned.Where(pair => pair.Value.Ending.IsCancellationRequested).ToList().ForEach(pair => _abandoned.Remove(pair.Key));
            _abandoned.Remove(key, out search);
        }

        var ending = search?.Ending ?? new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        ending.CancelAfter(Timeout.InfiniteTimeSpan);
        search ??= new Search(find(ending.Token), ending);
        try
        {
            return await search.Point.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            ending.CancelAfter(AbandonedAfter);
            lock (_gate)
            {
                _abandoned[key] = search;
            }

            throw;
        }
    }

    private sealed record Search(Task<BranchPoint> Point, CancellationTokenSource Ending);
}
