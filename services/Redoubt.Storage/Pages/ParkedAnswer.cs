namespace Redoubt.Storage.Pages;

/// <summary>Caches the last result of a repeated query, so that polls and maintenance open no parked store. Thread-safe.</summary>
/// <param name="read">Depends only on the store's rows and on an LSN.</param>
internal sealed class ParkedAnswer<T>(Func<PageStore, ulong, T> read)
{
    private volatile Known? _last;

    public T Of(PageStore store, ulong lsn)
    {
        // Taken before the read, so that a write beside it outdates the answer.
        var question = (store.Era, store.Writes, lsn);
        var known = store.IsParked && _last is { } last && last.Question == question ? last : new Known(question, read(store, lsn));
        _last = known;
        return known.Answer;
    }

    private sealed record Known((long Era, long Writes, ulong Lsn) Question, T Answer);
}
