using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>
/// The state of one request that reads through to a remote base. The reader notes each page that needs its base, leaves its view, fetches,
/// and reads again with <see cref="Fetched"/>. The default has nothing, and a request without a miss allocates nothing.
/// </summary>
internal struct BaseMisses
{
    /// <summary>The most fetches of one request. More than one is needed only if the store is reopened or replaced meanwhile.</summary>
    private const int MostFetches = 4;

    private List<PageKey>? _keys;
    private int _fetches;

    /// <summary>The pages that were fetched so far, to pass to the next view.</summary>
    public FetchedPages? Fetched { get; private set; }

    /// <summary>True when what was read since the last fetch is incomplete.</summary>
    public readonly bool Any => _keys is not null;

    /// <returns>True when the page was made.</returns>
    public bool Note(in PageKey key, PageAnswer answer)
    {
        if (answer == PageAnswer.NeedsBase)
        {
            (_keys ??= []).Add(key);
        }

        return answer == PageAnswer.Page;
    }

    /// <summary>Fetches the pages that were noted. The caller holds no view and no lease.</summary>
    /// <exception cref="Chain.SegmentNotReadyException">The source does not answer.</exception>
    public Task FetchAsync(IPageBase from, CancellationToken cancellation)
    {
        var keys = _keys ?? throw new InvalidOperationException("no page needs its base");
        if (++_fetches > MostFetches)
        {
            throw new NeedsBaseException(KeyRange.From(keys[0], 1));
        }

        _keys = null;
        return from.Remote?.FetchAsync(keys, Fetched ??= new FetchedPages(), cancellation) ?? Task.CompletedTask;
    }
}
