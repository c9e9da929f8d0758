namespace Redoubt.Orchestration.Pools;

/// <summary>A copy that shall go to another node of a pool.</summary>
/// <param name="From">The node that has it; null: it enters the pool.</param>
/// <param name="Zone">Where it is, and stays.</param>
/// <param name="Spare">The volume's complete copies less its write quorum: 2 when six are complete, 1 when three of three are.</param>
/// <param name="IsSourceLost">The copy serves nothing, so it is not one of the complete ones.</param>
internal sealed record WantedMove(string Volume, int Copy, string? From, string Zone, int Spare, bool IsSourceLost)
{
    /// <summary>0: none.</summary>
    public long QuotaBytes { get; init; }

    public long UsedBytes { get; init; }

    /// <summary>Nodes that have, or are about to get, a copy of the volume of which they may not know.</summary>
    public IReadOnlyCollection<string> Taken { get; init; } = [];

    /// <summary>It may stay where it is, and moves only if that evens its zone out (<see cref="Placement.WorthMoving"/>).</summary>
    public bool IsOptional { get; init; }
}
