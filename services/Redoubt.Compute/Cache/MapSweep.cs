using System.Diagnostics;
using Redoubt.Processes.PageMaps;

namespace Redoubt.Compute.Cache;

/// <summary>Removes page map entries that are no longer needed, so that the map grows with the cache, not with the database.</summary>
internal sealed class MapSweep(PageMap map)
{
    private const int LeastPauseMs = 5_000;

    /// <summary>A pause lasts so many times as long as the sweep before it.</summary>
    private const int PauseFactor = 200;

    private long _dueAt;
    private long _activity;
    private bool _hasLeftSome;

    /// <summary>For one thread.</summary>
    /// <param name="activity">A count that changes when pages are written or evicted.</param>
    /// <param name="readPoint">Every group is read at this LSN or later.</param>
    /// <param name="finishedAt"><see cref="LogFacts.FinishedAt"/>.</param>
    public void RunIfDue(long activity, Func<ulong> readPoint, ulong finishedAt)
    {
        if (Environment.TickCount64 < _dueAt || (activity == _activity && !_hasLeftSome))
        {
            return;
        }

        long began = Stopwatch.GetTimestamp();
        _activity = activity;
        _hasLeftSome = !Run(readPoint(), finishedAt);
        _dueAt = Environment.TickCount64 + (long)Math.Max(LeastPauseMs, Stopwatch.GetElapsedTime(began).TotalMilliseconds * PauseFactor);
    }

    /// <returns>False if some entry can only be removed later.</returns>
    public bool Run(ulong readPoint, ulong finishedAt)
    {
        bool isDone = true;
        foreach (var seen in map.Scan())
        {
            if (seen.Number == MapEntry.OfFile || !(seen.HasExtra || IsEmpty(seen)))
            {
                continue;
            }

            using var hold = map.Enter(seen.File, seen.Number);
            if (hold.HasCycleId)
            {
                continue; // The WAL does not say when a VACUUM ends.
            }

            if (hold.Entry.HasExtra && (hold.Entry.Commands == 0 || hold.Entry.WrittenAt <= finishedAt))
            {
                hold.RemoveExtras();
            }

            // The record that sets the all-visible flag is younger than its page's LSN, and older than the write.
            ulong neededUntil = Math.Max(hold.Entry.Dropped, hold.Entry.Visible == 0 ? 0 : hold.Entry.WrittenAt);
            if (hold.Exists && IsEmpty(hold.Entry) && !hold.Entry.HasExtra && neededUntil <= readPoint)
            {
                hold.Remove();
            }

            isDone &= !hold.Exists || !(hold.Entry.HasExtra || IsEmpty(hold.Entry));
        }

        return isDone;
    }

    private static bool IsEmpty(in MapEntry entry) => entry.Stored == 0 && entry.PagesAbove(PageSum.Absent) == 0;
}
