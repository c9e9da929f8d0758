namespace Redoubt.Compute.Shipping;

/// <summary>
/// How long a writer may be believed after storage confirmed its epoch. Once lost, it is never renewed. One thread updates it.
/// </summary>
public sealed class Lease
{
    private ulong _untilMs;

    /// <summary>Its end on the writer's clock, ms; 0: it was never held.</summary>
    public ulong UntilMs => Volatile.Read(ref _untilMs);

    /// <summary>It ran out after it was held.</summary>
    public bool IsLost { get; private set; }

    /// <summary>Renews it, or finds it expired.</summary>
    /// <param name="confirmedMs">From <see cref="QuorumTracker.Confirmed"/>.</param>
    /// <param name="lengthMs">How long a confirmation holds.</param>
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
