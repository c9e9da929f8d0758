using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>Decides when the WAL since the last base backup is worth another one (docs/decisions/0094 and 0184).</summary>
/// <param name="readBytes">What a base backup would read now of what the last one has. It takes time in proportion to the volume.</param>
internal sealed class BaseSchedule(long baseBytes, Func<long> readBytes)
{
    /// <summary>A base backup is due at any cost once the WAL exceeds the stored data divided by this.</summary>
    private const int VolumeParts = 4;

    /// <summary>WAL below the volume's size divided by this is not worth a new manifest and a listing of all packs.</summary>
    private const int LeastVolumeParts = 256;

    /// <summary>A base backup is cheap when the changed pages, and those that it reads, are at most so many times the WAL.</summary>
    private const int MostForLog = 4;

    /// <summary>At the end of a bulk load, the usual WAL threshold is divided by this.</summary>
    private const int EndOfLoadParts = 8;
    private readonly Quiet _rest = new(1 << 20);

    /// <summary>Tolerates more WAL, so that a bulk load counts as over while its table is still being vacuumed.</summary>
    private readonly Quiet _lull = new((ulong)baseBytes / 16);
    private long? _rowsBefore;
    private (ulong Newest, long Bytes) _read;
    private bool _isLoading;

    /// <param name="isOld">Retention needs a newer base backup.</param>
    public bool IsDue(in Facts now, bool isOld)
    {
        _rest.Note(now.End);
        _lull.Note(now.End);
        bool followsLoad = _rest.IsOn && _rowsBefore is not null && HasFewChanges(now);
        long least = Math.Max(_isLoading && _lull.IsOn ? baseBytes / EndOfLoadParts : baseBytes, now.VolumeBytes / LeastVolumeParts);
        bool isDue = now.LogBytes > Math.Max(isOld ? 0 : baseBytes, followsLoad ? 0 : now.StoredBytes / VolumeParts)
            || (now.LogBytes > least && IsCheap(now));
        _isLoading |= isDue && !_lull.IsOn;
        return isDue;
    }

    /// <summary>Whether a base backup costs about as much as the WAL since the last one did.</summary>
    public bool IsCheap(in Facts now)
    {
        // The amount to read never shrinks, so the slow readBytes is called again only once the limit has grown past its last result.
        long most = now.LogBytes * MostForLog;
        if (!HasFewChanges(now) || (_read.Newest == now.Newest && _read.Bytes >= most))
        {
            return false;
        }

        _read = (now.Newest, readBytes());
        return _read.Bytes < most;
    }

    /// <summary>Records a finished base backup, and the applier's row count when it began.</summary>
    public void Written(long rows) => (_rowsBefore, _isLoading) = (rows, _isLoading && !_lull.IsOn);

    /// <remarks>The count of rows begins anew with each page store.</remarks>
    private bool HasFewChanges(in Facts now) =>
        (now.Rows - (_rowsBefore <= now.Rows ? _rowsBefore.Value : 0)) * PageRedo.PageSize < now.LogBytes * MostForLog;

    /// <param name="Newest">LSN of the newest base backup.</param>
    /// <param name="VolumeBytes">Size of the relation pages in the newest base backup, all groups together.</param>
    /// <param name="StoredBytes">Size of the page stores, all groups together.</param>
    /// <param name="Rows">Count of the rows that the applier has written.</param>
    internal readonly record struct Facts(ulong Newest, ulong End, long VolumeBytes, long StoredBytes, long Rows)
    {
        public long LogBytes => (long)(End - Math.Min(End, Newest));
    }

    /// <summary>Detects five turns in a row that together add at most the given bytes of WAL.</summary>
    private sealed class Quiet(ulong bytes)
    {
        private ulong _end;
        private int _turns;

        public bool IsOn => _turns >= 5;

        public void Note(ulong end) => (_end, _turns) = end > _end + bytes ? (end, 0) : (_end, _turns + 1);
    }
}
