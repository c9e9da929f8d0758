using System.Runtime.InteropServices;
using Redoubt.Storage.Disks;

namespace Redoubt.Storage.LogFiles;

/// <summary>
/// Writes the end of a log file durably with one system call: whole blocks past the page cache (<c>O_DIRECT | O_DSYNC</c>), the last block again with what
/// follows in it. Where the file system has no direct writes, one write and one <c>fdatasync</c>. Not thread-safe.
/// </summary>
/// <remarks>On preallocated blocks a direct write needs neither the file system's journal nor a walk over the page cache: on ext4 half the time and 60 % of
/// the processor time of a small write and <c>fdatasync</c>.</remarks>
internal sealed unsafe class DirectWriter(IDisk disk) : IDisposable
{
    /// <summary>The buffer holds whole blocks of this length; no device in use has larger sectors.</summary>
    public const int BlockLength = 4096;

    /// <summary>A write of so many bytes gains less from written blocks than writing them first costs.</summary>
    public const int BulkLength = 64 << 10;

    /// <summary>So many shorter writes in a row show that a bulk load has ended.</summary>
    private const int ShortWritesAfterBulk = 8;

    private const int UsualLength = 256 << 10;
    private const int LongestKept = 4 << 20;

    private byte* _buffer = (byte*)NativeMemory.AlignedAlloc(UsualLength, BlockLength);
    private int _length = UsualLength;
    private LogFile? _file;
    private IDiskFile? _direct;
    private int _begin;      // where the buffer's first byte stands in the file
    private int _kept;       // bytes of the last block that were written before
    private int _shortWrites;
    private int _sector = BlockLength;

    /// <summary>Room for <paramref name="length"/> bytes that follow the file's end; to be filled in, then written with <see cref="Write"/>.</summary>
    /// <exception cref="IOException">The file cannot be opened or read.</exception>
    public Span<byte> Reserve(LogFile file, int length)
    {
        if (_file != file || _begin + _kept != file.End || file.TailChanged)
        {
            Begin(file);
        }

        int need = Math.Max(RoundUp(_kept + length), UsualLength);
        if (need > _length)
        {
            Resize(Math.Max(need, 2 * _length));
        }

        return new Span<byte>(_buffer + _kept, length);
    }

    /// <summary>Makes the first <paramref name="length"/> reserved bytes durable at the file's end.</summary>
    /// <exception cref="IOException">The device failed or is full: what the file holds beyond its synced end is unknown.</exception>
    public void Write(LogFile file, int length)
    {
        int all = _kept + length;
        _shortWrites = length < BulkLength ? Math.Min(_shortWrites + 1, ShortWritesAfterBulk) : 0;
        file.BulkBytes += length < BulkLength ? 0 : length;
        if (_direct is not null)
        {
            int padded = RoundUp(all);
            if (_begin + padded > file.WrittenTo && _shortWrites == ShortWritesAfterBulk)
            {
                // Zeros go ahead, so that the next commits find written blocks.
                padded = Math.Min(UsualLength, file.Size - _begin);
            }

            new Span<byte>(_buffer + all, padded - all).Clear();

            // A part of a block that was never written would have the file system zero the rest first.
            var (from, to) = length < BulkLength && _begin + padded <= file.WrittenTo
                ? (_kept / _sector * _sector, (all + _sector - 1) / _sector * _sector)
                : (0, padded);
            _direct.Write(new ReadOnlySpan<byte>(_buffer + from, to - from), _begin + from);
            file.WrittenTo = Math.Max(file.WrittenTo, _begin + padded);
        }
        else
        {
            file.Handle.Write(new ReadOnlySpan<byte>(_buffer + _kept, length), file.End);
            file.Handle.DataSync();
        }

        int whole = all / BlockLength * BlockLength;
        new ReadOnlySpan<byte>(_buffer + whole, all - whole).CopyTo(new Span<byte>(_buffer, _length));
        _begin += whole;
        _kept = all - whole;
        if (_length > LongestKept)
        {
            Resize(UsualLength);
        }
    }

    /// <summary>The file is not written any more.</summary>
    public void Forget()
    {
        _direct?.Dispose();
        _direct = null;
        _file = null;
    }

    /// <summary>Closes the file and frees the buffer until the next write.</summary>
    public void Park()
    {
        Forget();
        Resize(BlockLength);
    }

    /// <summary>A simulated process that is killed disposes of nothing.</summary>
    ~DirectWriter() => NativeMemory.AlignedFree(_buffer);

    public void Dispose()
    {
        Forget();
        NativeMemory.AlignedFree(_buffer);
        GC.SuppressFinalize(this);
        _buffer = null;
    }

    private void Begin(LogFile file)
    {
        if (_file != file)
        {
            Forget();
            _direct = file.Size % BlockLength == 0 ? disk.OpenDirect(file.Path) : null;
            _sector = _direct?.SectorLength ?? BlockLength;
            _file = file;
        }

        file.TailChanged = false;
        _begin = file.End / BlockLength * BlockLength;
        _kept = file.End - _begin;
        if (_kept > 0 && file.Handle.Read(new Span<byte>(_buffer, _kept), _begin) != _kept)
        {
            throw new IOException($"log file {file.Path} ends before {file.End}");
        }
    }

    private void Resize(int length)
    {
        var buffer = (byte*)NativeMemory.AlignedAlloc((nuint)length, BlockLength);
        new ReadOnlySpan<byte>(_buffer, _kept).CopyTo(new Span<byte>(buffer, length));
        NativeMemory.AlignedFree(_buffer);
        _buffer = buffer;
        _length = length;
    }

    /// <summary>To whole blocks.</summary>
    public static int RoundUp(int length) => (length + BlockLength - 1) / BlockLength * BlockLength;
}
