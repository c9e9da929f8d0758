namespace Redoubt.Processes;

/// <summary>The hash by which pgshim and the agent find a slot in the memory that they share.</summary>
public static class SharedHash
{
    /// <summary>The finalizer of MurmurHash3: <c>mix</c> of pgshim's system.h.</summary>
    public static ulong Mix(ulong h)
    {
        h = (h ^ (h >> 33)) * 0xff51afd7ed558ccdUL;
        h = (h ^ (h >> 33)) * 0xc4ceb9fe1a85ec53UL;
        return h ^ (h >> 33);
    }
}
