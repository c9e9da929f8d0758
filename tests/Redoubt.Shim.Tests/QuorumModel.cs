using System.Runtime.InteropServices;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Shim.Tests;

/// <summary>
/// The agent's side of <c>struct log_page</c>, with rounds that end when a test says so. A round holds the WAL that was in the files when
/// it began, and a folder gets the WAL of the rounds that have ended: all that a crash would leave.
/// </summary>
internal sealed unsafe class QuorumModel : IDisposable
{
    private const int WritesAt = 64, WrittenEndAt = 72, DurableAt = 128, OverlapsAt = 136;

    private readonly string _wal;
    private readonly MappedFile _page;
    private readonly Lock _lock = new();
    private readonly Queue<Round> _rounds = new();
    private ulong _lastPage;
    private uint _seen;

    public QuorumModel(TestPostgres server)
    {
        (_wal, Durable) = (Path.Combine(server.Data, "pg_wal"), Path.Combine(server.Folder, "durable"));
        Directory.CreateDirectory(Durable);
        foreach (string file in Directory.GetFiles(_wal, "0*"))
        {
            File.Copy(file, Path.Combine(Durable, Path.GetFileName(file)));
        }

        _lastPage = Directory.GetFiles(_wal, "0*").Min(file => Convert.ToUInt64(file[^8..], 16)) * WalAddress.SegmentSize;
        File.WriteAllBytes(PagePath = Path.Combine(server.Folder, "log"), new byte[4096]);
        File.SetUnixFileMode(PagePath, (UnixFileMode)0b110_110_110);
        _page = new MappedFile(PagePath, 4096);
        MemoryMarshal.AsBytes<uint>([0x474C4452, 1]).CopyTo(new Span<byte>(_page.Start, 8));
        Overlaps = true;
    }

    public string PagePath { get; }

    /// <summary>The folder of the durable WAL files.</summary>
    public string Durable { get; }

    public bool Overlaps { set => Volatile.Write(ref *(uint*)(_page.Start + OverlapsAt), value ? 1u : 0); }

    public int InFlight
    {
        get
        {
            lock (_lock)
            {
                return _rounds.Count;
            }
        }
    }

    /// <summary>Begins a round with what was written since the last one; false if nothing was.</summary>
    public bool Begin()
    {
        lock (_lock)
        {
            uint writes = Volatile.Read(ref *(uint*)(_page.Start + WritesAt));
            if (writes == _seen)
            {
                return false;
            }

            ulong end = Volatile.Read(ref *(ulong*)(_page.Start + WrittenEndAt));
            var round = new Round(_seen = writes, []);
            for (ulong at = _lastPage; at < end; at += (ulong)round.Parts[^1].Bytes.Length)
            {
                byte[] bytes = new byte[Math.Min(end - at, WalAddress.SegmentSize - (at % WalAddress.SegmentSize))];
                using var file = File.OpenHandle(Path.Combine(_wal, NameOf(at)), share: FileShare.ReadWrite);
                Assert.Equal(bytes.Length, RandomAccess.Read(file, bytes, (long)(at % WalAddress.SegmentSize)));
                round.Parts.Add((at, bytes));
            }

            _lastPage = end - WalAddress.PageSize;
            _rounds.Enqueue(round);
            return true;
        }
    }

    /// <summary>The oldest round reaches the quorum; false if there is none.</summary>
    public bool End()
    {
        lock (_lock)
        {
            if (!_rounds.TryDequeue(out var round))
            {
                return false;
            }

            foreach (var (at, bytes) in round.Parts)
            {
                using var file = File.OpenHandle(Path.Combine(Durable, NameOf(at)), FileMode.OpenOrCreate, FileAccess.Write);
                RandomAccess.SetLength(file, WalAddress.SegmentSize);
                RandomAccess.Write(file, bytes, (long)(at % WalAddress.SegmentSize));
            }

            Interlocked.Exchange(ref *(uint*)(_page.Start + DurableAt), round.Writes);
            Futex.WakeAll((uint*)(_page.Start + DurableAt));
            return true;
        }
    }

    /// <summary>Takes a step every millisecond or so, until the work has ended.</summary>
    public Task RunDuring(Task work, Action? step = null) => Task.Factory.StartNew(
        () =>
        {
            for (; !work.IsCompleted; Thread.Sleep(1))
            {
                (step ?? (() => _ = Begin() | End()))();
            }

            return work;
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();

    public void Dispose() => _page.Dispose();

    private static string NameOf(ulong lsn) => FormattableString.Invariant($"00000001{lsn >> 32:X8}{(uint)lsn >> 24:X8}");

    private sealed record Round(uint Writes, List<(ulong At, byte[] Bytes)> Parts);
}
