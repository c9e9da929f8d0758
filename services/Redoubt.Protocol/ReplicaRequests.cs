namespace Redoubt.Protocol;

/// <summary>What replicas have asked the writer for by way of one copy, as counters that wrap: the writer acts on a change.</summary>
/// <param name="Checkpoints">Online checkpoints.</param>
/// <param name="StandbySnapshots">Locks and running transactions, for a replica that starts.</param>
public readonly record struct ReplicaRequests(ushort Checkpoints, byte StandbySnapshots)
{
    /// <summary>As an acknowledgement has them, in 24 bits.</summary>
    public uint Bits => Checkpoints | ((uint)StandbySnapshots << 16);

    /// <summary>Reads <see cref="Bits"/>; higher ones are not looked at.</summary>
    public static ReplicaRequests Of(uint bits) => new((ushort)bits, (byte)(bits >> 16));
}
