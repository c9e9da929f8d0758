using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>The log files and the memory of a segment during and after a bulk load.</summary>
public sealed class BulkLogTests : IDisposable
{
    private const int Large = 200 << 10;
    private readonly FaultyDisk _disk = new();
    private readonly TestLedger _test;
    private readonly List<(LogAddress At, byte[] Bytes)> _frames = [];
    private readonly TestLedger.Writer _writer;
    private ulong _end;

    public BulkLogTests()
    {
        _test = new TestLedger(disk: _disk);
        _writer = _test.OpenWriter(1);
    }

    public void Dispose() => _test.Dispose();

    [Fact]
    public void A_load_writes_no_zeros_first_and_the_commits_after_it_find_written_blocks()
    {
        Assert.SkipUnless(ShowsUnwrittenBlocks(), "The temporary folder's file system lacks direct I/O, fallocate or SEEK_HOLE");
        AppendUntilFile(3, Large);
        Assert.InRange(WrittenLength(3), Large, Large + (3 * DirectWriter.BlockLength));

        for (int i = 0; i < 12; i++)
        {
            Append(3000);
        }

        Assert.InRange(WrittenLength(3) - _frames[^1].At.Offset, 128 << 10, 256 << 10);

        // The fourth file was prepared during the load.
        AppendUntilFile(5, 30_000);
        Assert.Equal(StorageOptions.MinLogFileBytes, WrittenLength(5));

        _test.Restart();
        Assert.Equal((_end, 0), (_test.Ledger.Scl, _test.DamageFound));
        Assert.All(_frames, frame => Assert.Equal(frame.Bytes, _test.Ledger.Log.Read(frame.At)));
    }

    [Fact]
    public void A_start_continues_a_file_that_is_only_allocated()
    {
        AppendUntilFile(3, Large);
        _test.Restart();
        Assert.Equal((_end, 0), (_test.Ledger.Scl, _test.DamageFound));

        AppendUntilFile(4, 20_000, fromPeer: true);
        _test.Restart();
        Assert.Equal((_end, 0), (_test.Ledger.Scl, _test.DamageFound));
        Assert.All(_frames, frame => Assert.Equal(frame.Bytes, _test.Ledger.Log.Read(frame.At)));
    }

    [Fact]
    public async Task A_torn_write_with_zeros_ahead_loses_no_frame()
    {
        AppendUntilFile(3, Large);
        for (int i = 0; i < 7; i++)
        {
            Append(3000);
        }

        // The eighth short write is the first that carries zeros. All of it but its first block arrives.
        _disk.Torn = DirectWriter.BlockLength;
        _disk.Failure = "Input/output error";
        var append = Task.Run(() => Append(12_000), TestContext.Current.CancellationToken);
        await Wait.UntilAsync("the write to fail twice", () => _disk.Failures > 1);
        _disk.Failure = null;
        await Wait.ForAsync("the append", append);

        _test.Crash();
        Assert.Equal((_end, 0), (_test.Ledger.Scl, _test.DamageFound));
        Assert.All(_frames, frame => Assert.Equal(frame.Bytes, _test.Ledger.Log.Read(frame.At)));
    }

    [Fact]
    public void Frames_from_before_and_after_a_release_of_memory_are_read_as_they_were_written()
    {
        Append(1000);
        _test.Ledger.Log.ReleaseMemory();
        Append(2000);

        byte[] buffer = [];
        foreach (var (at, bytes) in _frames)
        {
            Assert.True(_test.Ledger.Log.TryRead(at, ref buffer, fromMemory: true));
            Assert.Equal(bytes, buffer[..at.Length]);
        }
    }

    private bool ShowsUnwrittenBlocks()
    {
        string path = Path.Combine(_test.Folder, "probe");
        using var file = RealDisk.Instance.Open(path, create: true);
        using var direct = RealDisk.Instance.OpenDirect(path);
        if (direct is null || !file.TryAllocate(Large))
        {
            return false;
        }

        file.Write(new byte[DirectWriter.BlockLength], 0);
        file.Sync();
        file.DropCache();
        return file.WrittenLength == DirectWriter.BlockLength;
    }

    private long WrittenLength(ulong sequence)
    {
        using var file = RealDisk.Instance.Open(_test.Ledger.Log.PathOf(sequence), create: false);
        file.DropCache();
        return file.WrittenLength;
    }

    private void AppendUntilFile(ulong sequence, int length, bool fromPeer = false)
    {
        while (Append(length, fromPeer).File < sequence)
        {
        }
    }

    private LogAddress Append(int length, bool fromPeer = false)
    {
        var frame = new LogFrameWriter();
        frame.Begin(1, new Lsn(_end));
        _end = Math.Max(_end, SegmentCore.FirstRecordLsn) + 104;
        byte[] body = new byte[length];
        body.AsSpan().Fill((byte)(_frames.Count | 1));
        frame.Add(LogEntryKind.WalRecord, new Lsn(_end - 8), new Lsn(_end), 1, body);
        byte[] bytes = frame.Finish().ToArray();
        _frames.Add((_test.Append(fromPeer ? null : _writer, bytes).At, bytes));
        return _frames[^1].At;
    }
}
