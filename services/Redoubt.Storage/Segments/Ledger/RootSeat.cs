using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>A disk's membership in one group of the root. All of it is durable, except the configuration's addresses.</summary>
/// <param name="Disk">The id by which configurations name the disk.</param>
/// <param name="Configuration">The newest that it has stored; null: none.</param>
/// <param name="Since">The generation since which it has voted without a break; 0: since the volume's first.</param>
/// <param name="Quarantine">Why it has taken itself out; empty: it has not.</param>
internal sealed record RootSeat(string Disk, VolumeConfiguration? Configuration, bool Votes, ulong Since, string Quarantine)
{
    /// <summary>0: there is no configuration.</summary>
    public ulong Generation => Configuration?.Generation ?? 0;
}
