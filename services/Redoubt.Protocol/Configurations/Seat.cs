namespace Redoubt.Protocol.Configurations;

/// <summary>The sets of a configuration in which a disk's vote counts. The default value counts in none.</summary>
/// <param name="Generation">Of the configuration that names the disk.</param>
/// <param name="InMembers">It counts in the set of members.</param>
/// <param name="InNext">It counts in the next set. Without one, this equals <paramref name="InMembers"/>.</param>
public readonly record struct Seat(ulong Generation, int Copy, bool InMembers, bool InNext)
{
    public bool Counts => InMembers || InNext;
}
