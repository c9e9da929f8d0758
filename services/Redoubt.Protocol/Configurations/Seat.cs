namespace Redoubt.Protocol.Configurations;

/// <summary>Where a disk's vote counts. The default counts nowhere.</summary>
/// <param name="Generation">Of the configuration that names the disk.</param>
/// <param name="Copy">Which copy the disk holds.</param>
/// <param name="InMembers">It counts in the set of members.</param>
/// <param name="InNext">It counts in the next set. Without one, this equals <paramref name="InMembers"/>.</param>
public readonly record struct Seat(ulong Generation, int Copy, bool InMembers, bool InNext)
{
    /// <summary>True when it counts in some set.</summary>
    public bool Counts => InMembers || InNext;
}
