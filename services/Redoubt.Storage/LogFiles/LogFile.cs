using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Redoubt.Storage.Disks;
using Redoubt.Wal;

namespace Redoubt.Storage.LogFiles;

/// <summary>One preallocated log file: a 4096-byte header, then enveloped frames. See docs/internals/storage-log.md for the layout.</summary>
internal sealed class LogFile : IDisposable
{
    public const int HeaderLength = 4096;
    public const string Extension = ".log";
    public const string SpareExtension = ".spare";
    private const ulong Magic = 0x31474F4C5F444552; // "RED_LOG1"
    private const uint FormatVersion = 3;
    private const int FillLength = 1 << 20;

    private readonly IDisk _disk;
    private readonly FileIdentity? _identity;

    private uint _format;

    private LogFile(IDisk disk, string path, ulong sequence, IDiskFile handle, int size, uint format = FormatVersion)
    {
        _format = format;
        _disk = disk;
        _identity = disk.Identify(path);
        Path = path;
        Sequence = sequence;
        Handle = new ParkableFile(handle, () => disk.Open(Path, create: false));
        Size = WrittenTo = size;
    }

    public string Path { get; private set; }

    /// <summary>True when somebody has deleted, moved or replaced it: the next start would not find what it holds.</summary>
    public bool IsGone => _identity?.IsGoneFrom(Path) == true;

    public ulong Sequence { get; private set; }

    public ParkableFile Handle { get; }

    /// <summary>Bytes, all of them allocated until <see cref="FreeTail"/>.</summary>
    public int Size { get; }

    /// <summary>Where the next envelope goes.</summary>
    public int End { get; set; } = HeaderLength;

    /// <summary>Everything below is fsynced.</summary>
    public int SyncedTo { get; set; } = HeaderLength;

    /// <summary>Blocks from here on are only allocated: the first write to one also changes the file system's metadata.</summary>
    public int WrittenTo { get; set; }

    /// <summary>Bytes that came in writes of at least <see cref="DirectWriter.BulkLength"/>.</summary>
    public int BulkBytes { get; set; }

    /// <summary>Of its offset 0 in <see cref="RecentLog"/>; null when nothing was written to it since the start.</summary>
    public long? RecentBase { get; set; }

    /// <summary>The newest mark found in it; null: none.</summary>
    public LogMark? Mark { get; set; }

    /// <summary>Nothing was written to it since a mark.</summary>
    public bool IsMarked { get; set; }

    /// <summary>Somebody else than its writer has changed bytes near its end.</summary>
    public volatile bool TailChanged;

    /// <summary>Highest end of any entry in it.</summary>
    public ulong MaxEnd { get; private set; }

    /// <summary>Its good frames, in order, until it is finished and they are in its index.</summary>
    public List<IndexedFrame> Frames { get; } = [];

    /// <summary>A write to it failed: it is not written any more.</summary>
    public bool IsGivenUp { get; set; }

    /// <summary>A write to it failed, or a frame in it is bad: what <see cref="Frames"/> says is not to be trusted.</summary>
    public bool IsSuspect { get; set; }

    public static string NameOf(ulong sequence) => $"{sequence:x16}{Extension}";

    /// <summary>A frame is in the file.</summary>
    public void Add(in IndexedFrame frame)
    {
        Frames.Add(frame);
        MaxEnd = Math.Max(MaxEnd, frame.End.To);
    }

    /// <summary>Makes a file of zeros with its header, durable, name included.</summary>
    /// <remarks>Written past the page cache where that can be: at the rate of a load the copies there, and their way to the disk, cost as much as the log.</remarks>
    /// <param name="disk">Where it is.</param>
    /// <param name="folder">Of the log.</param>
    /// <param name="sequence">Its number.</param>
    /// <param name="size">Its bytes.</param>
    /// <param name="forBulk">Large writes are expected, so the zeros are only allocated (decision 0217).</param>
    public static LogFile Create(IDisk disk, string folder, ulong sequence, int size, bool forBulk = false)
    {
        string path = System.IO.Path.Combine(folder, NameOf(sequence));
        string temporary = path + ".new";
        disk.ExpectFile(size);
        var handle = disk.Open(temporary, create: true);
        try
        {
            int written;
            using (var direct = size % DirectWriter.BlockLength == 0 ? disk.OpenDirect(temporary) : null)
            {
                written = forBulk && direct is not null && handle.TryAllocate(size) ? HeaderLength : size;
                Fill(direct ?? handle, sequence, size, written);
            }

            handle.Sync();
            disk.Move(temporary, path);
            disk.SyncFolder(folder);
            handle.DropCache();
            return new LogFile(disk, path, sequence, handle, size) { WrittenTo = written };
        }
        catch
        {
            handle.Dispose();
            disk.Delete(temporary);
            throw;
        }
    }

    /// <summary>Gives an old file a new life: its frames become invalid because their envelopes name the old sequence.</summary>
    public void Recycle(string folder, ulong sequence)
    {
        var header = new byte[HeaderLength];
        WriteHeader(header, sequence, Size);
        Handle.Write(header, 0);
        Handle.DataSync();
        LogIndex.Remove(_disk, Path);
        string path = System.IO.Path.Combine(folder, NameOf(sequence));
        _disk.Move(Path, path);
        _disk.SyncFolder(folder);
        Path = path;
        Sequence = sequence;
        _format = FormatVersion;
        End = SyncedTo = HeaderLength;
        MaxEnd = 0;
        BulkBytes = 0;
        RecentBase = null;
        Frames.Clear();
        IsSuspect = IsGivenUp = false;
        IsMarked = false;
        Mark = null;
    }

    /// <summary>What it holds is needed by nobody any more: no start takes it for log.</summary>
    public void Retire()
    {
        LogIndex.Remove(_disk, Path);
        string path = System.IO.Path.ChangeExtension(Path, SpareExtension);
        _disk.Move(Path, path);
        Path = path;
    }

    /// <summary>Opens a file that is there.</summary>
    /// <exception cref="LogFormatException">Its header is damaged, foreign or of a newer format.</exception>
    public static LogFile Open(IDisk disk, string path)
    {
        var handle = disk.Open(path, create: false);
        try
        {
            // Before any read: blocks in the page cache count as written.
            long written = handle.WrittenLength;
            Span<byte> header = stackalloc byte[32];
            int read = handle.Read(header, 0);
            long size = handle.Length;
            if (read < 32 || BinaryPrimitives.ReadUInt64LittleEndian(header) != Magic
                || BinaryPrimitives.ReadUInt32LittleEndian(header[28..]) != Crc32C.Compute(header[..28]))
            {
                throw new LogFormatException($"the header of log file {path} is damaged", isDamage: true);
            }

            uint format = BinaryPrimitives.ReadUInt32LittleEndian(header[8..]);
            if (format > FormatVersion)
            {
                throw new LogFormatException($"log file {path} has format {format}; this program reads up to {FormatVersion}: use a newer one")
                {
                    IsOtherFormat = true,
                };
            }

            return new LogFile(disk, path, BinaryPrimitives.ReadUInt64LittleEndian(header[16..]), handle, checked((int)size), format)
            {
                WrittenTo = (int)written,
            };
        }
        catch
        {
            handle.Dispose();
            throw;
        }
    }

    /// <summary>Looks at its header on the disk, and writes it again when it has rotted.</summary>
    /// <returns>False when it had.</returns>
    public bool MendHeader()
    {
        Span<byte> wanted = stackalloc byte[HeaderLength], found = stackalloc byte[HeaderLength];
        WriteHeader(wanted, Sequence, Size, _format);
        if (Handle.Read(found, 0) == HeaderLength && found.SequenceEqual(wanted))
        {
            return true;
        }

        Handle.Write(wanted, 0);
        Handle.DataSync();
        return false;
    }

    /// <summary>Gives back the blocks behind its end. Not beside a write.</summary>
    public void FreeTail()
    {
        int from = DirectWriter.RoundUp(End);
        if (!IsSuspect && from < Size && Handle.TryDeallocate(from))
        {
            WrittenTo = Math.Min(WrittenTo, from);
        }
    }

    public void Dispose() => Handle.Dispose();

    private static unsafe void Fill(IDiskFile handle, ulong sequence, int size, int length)
    {
        void* memory = NativeMemory.AlignedAlloc(FillLength, DirectWriter.BlockLength);
        try
        {
            var zeros = new Span<byte>(memory, Math.Min(FillLength, length));
            zeros.Clear();
            WriteHeader(zeros, sequence, size);
            for (int at = 0; at < length; at += zeros.Length)
            {
                handle.Write(zeros[..Math.Min(zeros.Length, length - at)], at);
                zeros[..HeaderLength].Clear();
            }
        }
        finally
        {
            NativeMemory.AlignedFree(memory);
        }
    }

    private static void WriteHeader(Span<byte> destination, ulong sequence, int size, uint format = FormatVersion)
    {
        destination[..HeaderLength].Clear();
        BinaryPrimitives.WriteUInt64LittleEndian(destination, Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[8..], format);
        BinaryPrimitives.WriteInt32LittleEndian(destination[12..], size);
        BinaryPrimitives.WriteUInt64LittleEndian(destination[16..], sequence);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[28..], Crc32C.Compute(destination[..28]));
    }
}
