namespace Redoubt.Load.Samples;

/// <summary>Why a run has no later samples. The values are stored.</summary>
public enum RunEnd
{
    /// <summary>It goes on, or has failed.</summary>
    None = 0,

    /// <summary>PostgreSQL was shut down.</summary>
    Stopped = 1,

    /// <summary>The database fell asleep.</summary>
    Asleep = 2,

    /// <summary>The load history is off.</summary>
    Off = 3,
}
