namespace Redoubt.Processes;

/// <summary>SplitMix64 as a hash. Stored digests and those that peers compare depend on its exact values.</summary>
public static class SplitMix
{
    /// <summary>One step of the generator: its increment, then <see cref="Mix"/>.</summary>
    public static ulong Step(ulong x) => Mix(x + 0x9E3779B97F4A7C15);

    public static ulong Mix(ulong x)
    {
        x = (x ^ (x >> 30)) * 0xBF58476D1CE4E5B9;
        x = (x ^ (x >> 27)) * 0x94D049BB133111EB;
        return x ^ (x >> 31);
    }
}
