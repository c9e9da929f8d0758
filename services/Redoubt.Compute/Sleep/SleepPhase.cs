namespace Redoubt.Compute.Sleep;

/// <summary>Where a primary is in the cycle of sleeping and waking.</summary>
internal enum SleepPhase
{
    Awake,

    /// <summary>The decision is made, and PostgreSQL stops.</summary>
    FallingAsleep,

    Asleep,

    /// <summary>The first start after a sleep.</summary>
    Waking,
}
