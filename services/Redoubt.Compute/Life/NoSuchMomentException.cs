namespace Redoubt.Compute.Life;

/// <summary>The moment that a replica is asked to show is not kept by storage, or has not come.</summary>
public sealed class NoSuchMomentException(string message, Wal.Lsn? earliest = null) : Exception(message)
{
    /// <summary>Of a point that is too old: the earliest one that storage has.</summary>
    public Wal.Lsn? Earliest => earliest;
}
