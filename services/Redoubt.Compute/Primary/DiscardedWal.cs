using Redoubt.Compute.Replica;
using Redoubt.Compute.Volume;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>
/// Lets the primary discard finished WAL files before the kernel writes them, and serves reads of those files from storage
/// (docs/decisions/0292).
/// </summary>
internal sealed class DiscardedWal(RunContext run, PreparedServer server)
{
    /// <summary>A reader that has fallen behind catches up faster from local files.</summary>
    private const long PauseAfterReadMs = 300_000;

    private readonly BootstrapResult _start = server.Start;
    private readonly WalKeeper _keeper = new(run, server);
    private readonly EarlierLog _stored = server.Volume.StoredLog();

    /// <summary>Allows one fetch at a time, because each takes several times a WAL file's size in memory.</summary>
    private readonly Lock _fetching = new();
    private long _pausedUntil;

    /// <summary>Starts serving discarded WAL for the rest of the run. Call it before PostgreSQL starts.</summary>
    public static async Task StartAsync(RunContext run, PreparedServer server, CancellationToken stop)
    {
        var wal = new DiscardedWal(run, server);
        var reads = new ShimWalServer(run.Files.WalSocket, run.Account, () => new Session(wal), run.Logger);
        run.Teardown.OwnAwaited(TeardownStep.PageServer, reads);
        await wal._keeper.AddEarlierFilesAsync(stop).ConfigureAwait(false);
        _ = server.Background.Start(wal._keeper.RunAsync);
        server.Start.Pages.Cache.Log.WantedBytes = wal.WantedBytes;
    }

    /// <returns>How much of the newest WAL must stay in the files; null: all of it.</returns>
    private long? WantedBytes() =>
        _keeper.MayDiscard && !_start.Facts.HasSeenHugeRecord && Environment.TickCount64 >= Volatile.Read(ref _pausedUntil)
            ? _keeper.KeepBytes
            : null;

    /// <returns>The durable part of the WAL file that contains a page, and its first LSN; no bytes if storage lacks that page.</returns>
    private (Lsn From, ReadOnlyMemory<byte> Bytes) Fetch(Lsn page, CancellationToken stop)
    {
        Lsn fileStart = WalAddress.SegmentStart(page), first = WalAddress.PageStart(_start.Log.First);
        Lsn from = page >= first && first > fileStart ? first : fileStart;
        Lsn fileEnd = fileStart + WalAddress.SegmentSize;
        ulong stored = Math.Max(_start.Pages.Cache.Log.Gone.Value, WalAddress.PageStart(new Lsn(server.Writer.Vdl)).Value);
        Lsn end = fileEnd <= first ? fileEnd : new Lsn(Math.Min(fileEnd.Value, stored));
        lock (_fetching)
        {
            if (page < end && _stored.ReadAsync(_start.Control, from, end, Lsn.Invalid, stop).GetAwaiter().GetResult() is { } bytes)
            {
                return (from, bytes);
            }

            // Storage may have only that part of a slot's oldest file which the slot needs, so a shorter range is tried.
            Lsn slot = _start.Pages.Cache.Log.NeededBySlots(from);
            from = WalAddress.PageStart(slot);
            if (from <= page && page < end && slot < end
                && _stored.ReadAsync(_start.Control, from, end, slot, stop).GetAwaiter().GetResult() is { } part)
            {
                return (from, part);
            }
        }

        run.Logger.Warn($"the WAL at {page} is neither on the local disk nor on a reachable copy");
        return (page, default);
    }

    private sealed class Session(DiscardedWal wal) : IShimWalSession
    {
        private (Lsn From, ReadOnlyMemory<byte> Bytes) _file;

        public TimeSpan KeepFor => TimeSpan.FromSeconds(5);

        public ReadOnlySpan<byte> Read(Lsn position, CancellationToken stop)
        {
            Volatile.Write(ref wal._pausedUntil, Environment.TickCount64 + PauseAfterReadMs);
            Lsn page = WalAddress.PageStart(position);
            if (page < _file.From || page >= _file.From + (ulong)_file.Bytes.Length)
            {
                _file = wal.Fetch(page, stop);
            }

            var rest = _file.Bytes.Span[(int)(page - _file.From)..];
            return rest[..Math.Min(rest.Length, ShimWalServer.MostAnswerBytes)];
        }

        public void Forget() => _file = default;
    }
}
