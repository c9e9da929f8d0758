using Redoubt.Protocol;

namespace Redoubt.Simulation.Volume;

/// <summary>The least that a power loss would leave of one copy's pages and log.</summary>
/// <param name="Held">The partitions of its page store.</param>
/// <param name="Flushed">The LSN that the store has applied durably.</param>
internal readonly record struct DiskPages(Partitions Held, ulong Flushed, ulong LogStart)
{
    /// <summary>Reads the store itself, and not what the copy reports.</summary>
    public static DiskPages Of(GroupCopy copy) => new(copy.Pages.Held, copy.Pages.Seen.Flushed, copy.Ledger.Chain.LogStart);
}
