namespace Redoubt.Compute.Warming;

/// <summary>What an entry of the <see cref="UsageRing"/> says (<c>USAGE_…</c> in pgshim's usage.c).</summary>
internal enum UsageKind : byte
{
    /// <summary>A client read a page out of order.</summary>
    RandomRead = 0,

    /// <summary>A client read pages in ascending order.</summary>
    Scan = 1,

    /// <summary>The pages are in shared buffers, and were used there more than once.</summary>
    Buffered = 2,

    /// <summary>All shared buffers have been reported since the last entry of this kind.</summary>
    SweepEnd = 3,
}
