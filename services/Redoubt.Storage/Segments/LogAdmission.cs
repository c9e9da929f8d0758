using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;

namespace Redoubt.Storage.Segments;

/// <summary>
/// Stops a segment's log on a full volume while the page store can still merge. Each epoch gets a small allowance beyond that point, so
/// that a restarted compute can drop a table whatever its predecessor wrote (decision 0116). Thread-safe.
/// </summary>
internal sealed class LogAdmission(DiskSpace disk, Func<ulong> currentEpoch)
{
    private const int AllowanceParts = 8;
    private const long SmallestAllowance = 1 << 20;

    private readonly Lock _gate = new();
    private ulong? _epoch;

    // Separate, so that a copy that catches up leaves the writer its allowance.
    private long _leftForWriter;
    private long _leftForPeers;
    private int _recoveries;

    /// <summary>Admits all log from peers while a recovery waits for it: the volume does not open without that log.</summary>
    public async Task<T> DuringRecoveryAsync<T>(Func<Task<T>> catchUp)
    {
        Interlocked.Increment(ref _recoveries);
        try
        {
            return await catchUp().ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _recoveries);
        }
    }

    /// <summary>True when frames, all of one writer or all of peers, may be written now.</summary>
    public bool Admits(IReadOnlyList<PendingAppend> frames)
    {
        var room = disk.Room;
        if (room.State != DiskState.Full)
        {
            lock (_gate)
            {
                _epoch = null;
            }

            return true;
        }

        var writer = frames[0].Writer;
        if (disk.AdmitsWhenFull(isFromWriter: writer is not null) is { } verdict)
        {
            return verdict;
        }

        ulong epoch = currentEpoch();
        if (writer is null && Volatile.Read(ref _recoveries) > 0)
        {
            return true;
        }

        lock (_gate)
        {
            if (_epoch != epoch)
            {
                _epoch = epoch;
                _leftForWriter = _leftForPeers = Math.Max(room.Free / AllowanceParts, SmallestAllowance);
            }

            ref long left = ref writer is null ? ref _leftForPeers : ref _leftForWriter;
            if (left <= 0 || writer?.Epoch < epoch)
            {
                return false;
            }

            left -= frames.Sum(f => (long)f.Bytes.Length);
            return true;
        }
    }
}
