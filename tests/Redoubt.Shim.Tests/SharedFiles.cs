using System.Runtime.InteropServices;
using Redoubt.Local.Toolchain;

namespace Redoubt.Shim.Tests;

/// <summary>The files that an agent shares with pgshim, made in the folder of a test's server.</summary>
internal sealed class SharedFiles
{
    private const int Slots = 1 << 16;
    private const int SkipsAt = 20;
    private const int MarksAt = 128;

    private readonly string _folder;

    public SharedFiles(string folder, int major)
    {
        _folder = folder;
        byte[] marks = new byte[MarksAt + (Slots * sizeof(ulong))];
        MemoryMarshal.AsBytes<uint>([0x4B4D4452, 1, (uint)major, 1, Slots]).CopyTo(marks);
        Write("marks", marks);
        Write("usage", new byte[64 + (20 << 17)]);
    }

    public string Socket => Path.Combine(_folder, "agent.sock");

    public bool IsSkipping => BitConverter.ToUInt32(ReadMarks(), SkipsAt) != 0;

    /// <summary>The variables that turn on every part of pgshim but the quorum and the cache.</summary>
    public async Task<Dictionary<string, string>> EnvironmentAsync(string? shim = null) => new()
    {
        ["LD_PRELOAD"] = shim ?? await PgShim.EnsureAsync(default),
        ["REDOUBT_SHIM_SOCKET"] = Socket,
        ["REDOUBT_SHIM_MARKS"] = Path.Combine(_folder, "marks"),
        ["REDOUBT_SHIM_USAGE"] = Path.Combine(_folder, "usage"),
        ["REDOUBT_SHIM_MEMORY"] = _folder,
        ["REDOUBT_SHIM_COPY"] = "copy",
    };

    /// <summary>The mark of each block of a relation, as marks.c finds it.</summary>
    public Func<int, ulong> MarksOf(uint relation)
    {
        byte[] marks = ReadMarks();
        return block =>
        {
            ulong hash = ((ulong)relation << 32) | (uint)block;
            hash = (hash ^ (hash >> 33)) * 0xff51afd7ed558ccd;
            hash = (hash ^ (hash >> 33)) * 0xc4ceb9fe1a85ec53;
            return BitConverter.ToUInt64(marks, MarksAt + ((int)((hash ^ (hash >> 33)) % Slots) * sizeof(ulong)));
        };
    }

    private byte[] ReadMarks() => File.ReadAllBytes(Path.Combine(_folder, "marks"));

    private void Write(string name, byte[] contents)
    {
        File.WriteAllBytes(Path.Combine(_folder, name), contents);
        File.SetUnixFileMode(Path.Combine(_folder, name), (UnixFileMode)0b110_110_110);
    }
}
