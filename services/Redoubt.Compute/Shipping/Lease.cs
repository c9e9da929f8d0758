namespace Redoubt.Compute.Shipping;

/// <summary>
/// The time for which a writer may act after storage has confirmed its epoch. Once lost, it stays lost. One thread updates it.
/// </summary>
public sealed class Lease
{
    private ulong _untilMs;

    /// <summary>Its end on the writer's clock, ms; 0: it was never held.</summary>
    public ulong UntilMs => Volatile.Read(ref _untilMs);

    public bool IsLost { get; private set; }

    /// <summary>Renews the lease, or finds that it has expired.</summary>
    /// <param name="confirmedMs">From <see cref="QuorumTracker.Confirmed"/>.</param>
    /// <returns>True when <see cref="UntilMs"/> or <see cref="IsLost"/> has changed.</returns>
    public bool Update(ulong confirmedMs, ulong lengthMs, ulong nowMs)
    {
        if (IsLost)
        {
            return false;
        }

        if (confirmedMs != 0 && confirmedMs + lengthMs > _untilMs)
        {
            Volatile.Write(ref _untilMs, confirmedMs + lengthMs);
            return true;
        }

        IsLost = _untilMs != 0 && nowMs > _untilMs;
        return IsLost;
    }
}
