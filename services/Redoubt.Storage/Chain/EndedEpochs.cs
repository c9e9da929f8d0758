namespace Redoubt.Storage.Chain;

/// <summary>
/// Remembers where the WAL of the last few writers ends. A truncation at or above the end of the previous epoch voids nothing on any
/// disk, so the history means the same without it (docs/decisions/0140). Kept in memory only. Not thread-safe.
/// </summary>
public sealed class EndedEpochs
{
    /// <summary>A truncation is dropped at the next one; the others are for a history that a slower copy brings back.</summary>
    private const int Most = 16;

    private readonly SortedList<ulong, ulong> _ends = [];

    /// <summary>The writer of <paramref name="epoch"/> has stopped, and no entry ends above <paramref name="end"/>.</summary>
    public void Add(ulong epoch, ulong end)
    {
        _ends[epoch] = Math.Max(end, _ends.GetValueOrDefault(epoch));
        if (_ends.Count > Most)
        {
            _ends.RemoveAt(0);
        }
    }

    /// <summary>True when a truncation is known to void no entry that the earlier ones leave valid.</summary>
    public bool IsRedundant(TruncationPoint point) => _ends.TryGetValue(point.Epoch - 1, out ulong end) && end <= point.Above;
}
