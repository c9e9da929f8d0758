namespace Redoubt.Simulation.Machine;

/// <summary>A file as the operating system shows it, and as it would be found after a loss of power.</summary>
internal sealed class FileImage
{
    private const int Sector = 512;
    private readonly List<(int At, int Length)> _unsynced = [];
    private byte[] _seen = [];
    private byte[] _durable = [];

    public int Length { get; private set; }

    /// <summary>Where the last write that was durable at once began, and where all of them end.</summary>
    public (int Begin, int End) LastDirect { get; private set; }

    public ReadOnlySpan<byte> Seen => _seen.AsSpan(0, Length);

    public int Read(Span<byte> buffer, long at)
    {
        int n = (int)Math.Clamp(Length - at, 0, buffer.Length);
        if (n > 0)
        {
            _seen.AsSpan((int)at, n).CopyTo(buffer);
        }

        return n;
    }

    public void Write(ReadOnlySpan<byte> bytes, long at)
    {
        Grow((int)at + bytes.Length);
        bytes.CopyTo(_seen.AsSpan((int)at));
        _unsynced.Add(((int)at, bytes.Length));
    }

    public void Sync()
    {
        foreach (var (at, length) in _unsynced)
        {
            Keep(at, length);
        }

        _unsynced.Clear();
    }

    /// <summary>A write past the page cache.</summary>
    public void WriteDirect(ReadOnlySpan<byte> bytes, long at)
    {
        Grow((int)at + bytes.Length);
        bytes.CopyTo(_seen.AsSpan((int)at));
        Keep((int)at, bytes.Length);
        LastDirect = ((int)at, (int)at + bytes.Length);
    }

    /// <summary>A direct write of which only some sectors arrive.</summary>
    public void TearDirect(ReadOnlySpan<byte> bytes, long at, Random random)
    {
        Grow((int)at + bytes.Length);
        for (int i = 0; i < bytes.Length; i += Sector)
        {
            if (random.Next(2) == 0)
            {
                var part = bytes.Slice(i, Math.Min(Sector, bytes.Length - i));
                part.CopyTo(_seen.AsSpan((int)at + i));
                Keep((int)at + i, part.Length);
            }
        }
    }

    /// <summary>The power fails: of what was not synced some sectors are there, or none, or all.</summary>
    public void Crash(Random random)
    {
        int percent = random.Next(3) * 50;
        foreach (var (at, length) in _unsynced)
        {
            for (int i = at; i < at + length;)
            {
                int end = Math.Min(at + length, (i / Sector + 1) * Sector);
                if (random.Next(100) < percent)
                {
                    Keep(i, end - i);
                }

                i = end;
            }
        }

        _unsynced.Clear();
        _seen = _durable.ToArray();
        Length = _seen.Length;
    }

    /// <summary>What a snapshot of the volume has of it.</summary>
    public FileImage Snapshot() =>
        new() { _seen = [.. _durable], _durable = [.. _durable], Length = _durable.Length, LastDirect = LastDirect };

    /// <summary>The disk lies.</summary>
    public void Flip(int at, int bit)
    {
        _seen[at] ^= (byte)(1 << bit);
        if (at < _durable.Length)
        {
            _durable[at] = _seen[at];
        }
    }

    private void Grow(int length)
    {
        if (_seen.Length < length)
        {
            Array.Resize(ref _seen, Math.Max(length, _seen.Length == 0 ? length : _seen.Length * 2));
        }

        Length = Math.Max(Length, length);
    }

    private void Keep(int at, int length)
    {
        if (_durable.Length < at + length)
        {
            Array.Resize(ref _durable, at + length);
        }

        _seen.AsSpan(at, length).CopyTo(_durable.AsSpan(at));
    }
}
