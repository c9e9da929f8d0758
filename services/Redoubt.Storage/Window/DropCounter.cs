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

    /// <returns>The drops above <paramref name="start"/>; null if those of the last count still serve.</returns>
    public List<(ulong Lsn, long Bytes)>? CountIfDue(PageStore store, ulong start, ulong applied)
    {
        // Every drop comes with a cut, which the table has before the store has its rows.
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

        // A count that fails is repeated after the pause.
        _counted = (began, pause, 0, 0);
        var drops = DroppedPages.After(store, start);
        _counted = (began, pause + (time.GetElapsedTime(began) * TimeParts), applied, bytes);
        return drops;
    }
}
