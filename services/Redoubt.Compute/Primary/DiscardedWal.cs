using System.Buffers.Binary;
using System.Net.Sockets;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Control.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>
/// Has the primary's finished WAL files discarded before the kernel writes them, and answers reads of them from storage
/// (docs/decisions/0292). pgshim's decoder.c has the protocol.
/// </summary>
internal sealed class DiscardedWal
{
    private const int MostAnswerBytes = 256 << 10; // decoder.c

    /// <summary>A reader that has fallen behind catches up faster from local files.</summary>
    private const long PauseAfterReadMs = 300_000;

    /// <summary>A file that was fetched stays in memory for so long after a request.</summary>
    private static readonly TimeSpan KeepFile = TimeSpan.FromSeconds(5);

    private readonly RunContext _run;
    private readonly BootstrapResult _start;
    private readonly VolumeWriter _writer;
    private readonly EarlierLog _stored;

    /// <summary>A fetch takes several times a file's size in memory.</summary>
    private readonly Lock _fetching = new();
    private long _pausedUntil;

    private DiscardedWal(RunContext run, RunVolume volume, BootstrapResult start) =>
        (_run, _start, _writer, _stored) = (run, start, volume.Writer, volume.StoredLog());

    private LocalLog Local => _start.Pages.Cache.Log;

    /// <summary>Before PostgreSQL starts. It lasts as long as the run.</summary>
    public static void Start(RunContext run, RunVolume volume, BootstrapResult start)
    {
        var wal = new DiscardedWal(run, volume, start);
        run.Teardown.OwnAwaited(TeardownStep.PageServer, new ShimWalServer(run.Files.WalSocket, run.Account, wal.Serve, run.Logger));
        wal.Local.WantedBytes = wal.WantedBytes;
    }

    /// <returns>How much of the newest WAL must stay in the files; null: all of it.</returns>
    private long? WantedBytes()
    {
        bool isStored = _writer.Streams.All(group =>
            group.Count(copy => copy is { IsConnected: true, KeepsWal: true, IsLow: false }) >= _run.Options.Shape.WriteQuorum);
        return isStored && !_start.Facts.HasSeenHugeRecord && Environment.TickCount64 >= Volatile.Read(ref _pausedUntil)
            ? (long?)(ParameterValue.Mib(_run.Settings.InForce.GetValueOrDefault("wal_keep_size", "0")) * (1 << 20))
            : null;
    }

    private void Serve(Socket socket, CancellationToken stop)
    {
        using var stream = new NetworkStream(socket);
        byte[] number = new byte[sizeof(ulong)];
        (Lsn From, ReadOnlyMemory<byte> Bytes) file = default;
        while (true)
        {
            file = socket.Poll(KeepFile, SelectMode.SelectRead) ? file : default;
            stream.ReadExactly(number);
            Volatile.Write(ref _pausedUntil, Environment.TickCount64 + PauseAfterReadMs);
            Lsn page = WalAddress.PageStart(new Lsn(BinaryPrimitives.ReadUInt64LittleEndian(number)));
            if (page < file.From || page >= file.From + (ulong)file.Bytes.Length)
            {
                file = Fetch(page, stop);
            }

            var rest = file.Bytes.Span[(int)(page - file.From)..];
            var answer = rest[..Math.Min(rest.Length, MostAnswerBytes)];
            BinaryPrimitives.WriteInt32LittleEndian(number, answer.Length);
            stream.Write(number, 0, sizeof(int));
            stream.Write(answer);
        }
    }

    /// <returns>What is gone of a page's file; no bytes if storage does not have that page.</returns>
    private (Lsn From, ReadOnlyMemory<byte> Bytes) Fetch(Lsn page, CancellationToken stop)
    {
        Lsn fileStart = WalAddress.SegmentStart(page), first = WalAddress.PageStart(_start.Log.First);
        Lsn from = page >= first && first > fileStart ? first : fileStart;
        var end = new Lsn(Math.Min(fileStart.Value + WalAddress.SegmentSize, Local.Gone.Value));
        lock (_fetching)
        {
            if (page < end && _stored.ReadAsync(_start.Control, from, end, Lsn.Invalid, stop).GetAwaiter().GetResult() is { } bytes)
            {
                return (from, bytes);
            }
        }

        _run.Logger.Warn($"the WAL at {page} is neither on the local disk nor on a reachable copy; use a replication slot to keep it");
        return (page, default);
    }
}
