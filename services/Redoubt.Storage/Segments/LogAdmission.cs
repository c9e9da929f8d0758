using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;

namespace Redoubt.Storage.Segments;

/// <summary>
/// Stops a segment from taking WAL on a full disk, while there is still room for the page store's compactions. Each epoch gets a small
/// allowance beyond that point, so that a restarted compute can drop a table whatever its predecessor wrote (decision 0116). Thread-safe.
/// </summary>
internal sealed class LogAdmission(DiskSpace disk, Func<ulong> currentEpoch)
{
    private const int AllowanceParts = 8;
    private const long SmallestAllowance = 1 << 20;

    private readonly Lock _gate = new();
    private ulong? _epoch;

    // The two allowances are separate, so that a copy that catches up leaves the writer its own.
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

    /// <summary>True when frames may be written now. They are all from one writer, or all from peers.</summary>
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
