using System.Runtime.InteropServices;

namespace Redoubt.Storage.Tests;

/// <summary>Repeatable bytes that do not compress (SplitMix64). A seeded <see cref="Random"/> takes a step for every single byte.</summary>
internal sealed class Noise(long seed)
{
    private ulong _state = (ulong)seed;

    public long Next()
    {
        ulong mixed = _state += 0x9E3779B97F4A7C15;
        mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return (long)(mixed ^ (mixed >> 31));
    }

    public void Fill(Span<byte> bytes)
    {
        foreach (ref long word in MemoryMarshal.Cast<byte, long>(bytes))
        {
            word = Next();
        }

        foreach (ref byte rest in bytes[^(bytes.Length % sizeof(long))..])
        {
            rest = (byte)Next();
        }
    }
}
