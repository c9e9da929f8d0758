using Redoubt.Storage.Pages;

namespace Redoubt.Storage.Window;

/// <summary>Decides when <see cref="DroppedPages"/> are counted, which reads a row for each block that a file has grown by.</summary>
/// <param name="pause">Between two counts, at least.</param>
internal sealed class DropCounter(TimeProvider time, TimeSpan pause)
{
    /// <summary>Counting takes at most the elapsed time divided by this.</summary>
    private const int TimeParts = 200;

    /// <summary>An estimate is valid until the store's size has changed by its size divided by this.</summary>
    private const int SizeParts = 16;

    private (long At, TimeSpan Pause, ulong Applied, long Bytes) _counted;

    /// <returns>The LSN and size of each drop above <paramref name="start"/>, or null if the last count is still good enough.</returns>
    public List<(ulong Lsn, long Bytes)>? CountIfDue(PageStore store, ulong start, ulong applied)
    {
        // Every drop has a cut, and the cut table has it before the store has its rows. So without a newer cut there is no drop.
        ulong newest = store.Cuts.Newest;
        if (newest <= start)
        {
            return [];
        }

        long began = time.GetTimestamp(), bytes = store.Bytes;
        bool isCurrent = Math.Min(newest, applied) <= _counted.Applied && Math.Abs(bytes - _counted.Bytes) <= _counted.Bytes / SizeParts;
        if (isCurrent || time.GetElapsedTime(_counted.At, began) < _counted.Pause)
        {
            return null;
        }

        // This is set first, so that a count that fails is repeated only after the pause.
        _counted = (began, pause, 0, 0);
        var drops = DroppedPages.After(store, start);
        _counted = (began, pause + (time.GetElapsedTime(began) * TimeParts), applied, bytes);
        return drops;
    }
}
