namespace Redoubt.Load.Samples;

/// <summary>What kept a minute's samples from being complete. The values are stored.</summary>
[Flags]
public enum SampleLimits
{
    None = 0,

    /// <summary>A session had <c>track_activities</c> off.</summary>
    Untracked = 1,

    /// <summary><c>compute_query_id</c> was off.</summary>
    NoQueryIds = 2,

    /// <summary>The sampler left its connection slot to clients.</summary>
    NoSlot = 4,

    /// <summary>The run woke from a sleep. The gaps that begin up to <see cref="Minute.EndSecond"/> are sleeps.</summary>
    Woke = 8,
}
