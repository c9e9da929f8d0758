using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>A segment's ledger on a folder of its own, without ports, peers and pages.</summary>
internal sealed class TestLedger : IDisposable
{
    private readonly string _folder = Path.Combine(Path.GetTempPath(), "redoubt-ledger-" + Guid.NewGuid().ToString("N")[..12]);
    private readonly LogFrameWriter _frames = new();
    private readonly RocksCache _cache = new(8 << 20);
    private readonly int _copies;
    private readonly IDisk _disk;
    private SegmentContext _context = null!;
    private StoreSlot? _slot;

    public TestLedger(int copies = 3, IDisk? disk = null, bool isNew = true)
    {
        _copies = copies;
        _disk = disk ?? RealDisk.Instance;
        Directory.CreateDirectory(_folder);
        Ledger = Open();
        var joint = TestConfigurations.First(VolumeShape.ForCopies(copies)).Joint(_context.Options.Index, Ledger.Members.DiskId);
        Configuration = isNew ? joint.Finished() : joint;
        Ledger.Members.Configure(Configuration);
    }

    /// <summary>What it was given at first: it is a member of a new volume, or else is to replace one.</summary>
    public VolumeConfiguration Configuration { get; }

    public SegmentLedger Ledger { get; private set; }

    /// <summary>Damaged things found since the last start.</summary>
    public int DamageFound => (int)_context.Metrics.CorruptionFound;

    /// <summary>Damaged things repaired since the last start.</summary>
    public int DamageRepaired => (int)_context.Metrics.CorruptionRepaired;

    public SegmentContext Context => _context;

    public string Folder => _folder;

    public string LogFolder => Path.Combine(_folder, SegmentFile.LogFolder);

    /// <summary>Grants an epoch, truncates nothing, and opens a writer's stream.</summary>
    public Writer OpenWriter(ulong epoch, ulong above = 0, params TruncationPoint[] earlier)
    {
        Ledger.Epochs.Grant(epoch, "test");
        Ledger.Epochs.Truncate(new TruncationPoint(epoch, above, above), earlier);
        var writer = new Writer(epoch);
        Ledger.Appends.Enter(writer);
        return writer;
    }

    /// <summary>A frame of entries that end at some positions.</summary>
    public byte[] Frame(ulong epoch, ulong from, params ulong[] ends)
    {
        _frames.Begin(epoch, new Lsn(from));
        foreach (ulong end in ends)
        {
            _frames.Add(LogEntryKind.WalRecord, new Lsn(end - 8), new Lsn(end), 1, [(byte)end, (byte)(end >> 8)]);
        }

        return _frames.Finish().ToArray();
    }

    /// <summary>A frame of one entry with a body of some 12 KB.</summary>
    public byte[] LongFrame(ulong epoch, ulong from, ulong end)
    {
        _frames.Begin(epoch, new Lsn(from));
        byte[] body = new byte[12_000];
        body.AsSpan().Fill((byte)(end / 100));
        _frames.Add(LogEntryKind.WalRecord, new Lsn(end - 8), new Lsn(end), 1, body);
        return _frames.Finish().ToArray();
    }

    /// <summary>Appends a frame; returns it with where it lies.</summary>
    public PendingAppend Append(ILogWriter? writer, byte[] frame)
    {
        var pending = PendingAppend.Parse(frame, writer);
        Ledger.Log.Append([pending]);
        return pending;
    }

    /// <summary>Closes it and opens what is on the disk.</summary>
    /// <param name="meanwhile">What happens to the files.</param>
    public void Restart(Action? meanwhile = null)
    {
        Ledger.Dispose();
        meanwhile?.Invoke();
        Ledger = Open();
    }

    /// <summary>Dies without a word, and opens what is on the disk.</summary>
    /// <param name="meanwhile">What happens to the files.</param>
    public void Crash(Action? meanwhile = null)
    {
        // A file that is being made ahead has another name soon, and nothing in it.
        var files = Directory.GetFiles(LogFolder).Where(f => !f.EndsWith(".new", StringComparison.Ordinal)).ToDictionary(f => f, ReadShared);
        Restart(() =>
        {
            foreach (var (path, bytes) in files)
            {
                File.WriteAllBytes(path, bytes);
            }

            meanwhile?.Invoke();
        });
    }

    /// <summary>Changes bytes of a stored frame.</summary>
    public void Spoil(LogAddress at, int offset, params byte[] with)
    {
        using var file = File.OpenHandle(Path.Combine(LogFolder, LogFile.NameOf(at.File)), FileMode.Open, FileAccess.Write);
        RandomAccess.Write(file, with, at.Offset + offset);
    }

    private static byte[] ReadShared(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    /// <summary>The page store that counts.</summary>
    public StoreSlot Slot => _slot ??= new StoreSlot(_folder, _cache, 4 << 20, () => Ledger.Store.Generation);

    /// <summary>What applies this log to pages.</summary>
    public Applier OpenApplier() => new(_context, Ledger, Slot, () => { });

    public void Dispose()
    {
        Ledger.Dispose();
        _slot?.Dispose();
        _cache.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private SegmentLedger Open()
    {
        var options = (TestOptions.Of(_folder, _copies) with { LogFileBytes = StorageOptions.MinLogFileBytes, ScrubBytesPerSecond = 0 }).Root;
        _context = new SegmentContext(options, 0, _folder, new GroupRouter(1), new PageHeat(512), new StorageMetrics().Of(0), new DiskSpace(options.Node), new DrillState(), NullLogger.Instance) { Disk = _disk };
        var ledger = new SegmentLedger(_context, () => { });
        ledger.OpenLog();
        return ledger;
    }

    /// <summary>A stream that remembers how it failed.</summary>
    internal sealed class Writer(ulong epoch) : ILogWriter
    {
        public ulong Epoch => epoch;

        public bool IsFenced { get; set; }

        public Exception? Failure => Volatile.Read(ref _failure);

        private Exception? _failure;

        public bool IsReplaced { get; set; }

        public bool HasFailed => Failure is not null;

        public void Wake()
        {
        }

        public void Fail(Exception error) => Volatile.Write(ref _failure, error);
    }
}
