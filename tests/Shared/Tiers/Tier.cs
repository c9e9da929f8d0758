namespace Redoubt.Shared;

/// <summary>The tier that is running, for tests whose number of cases or rounds depends on it.</summary>
internal static class Tier
{
    /// <summary>The soak tier runs: <c>REDOUBT_SOAK</c> is set, as by <c>./redoubt test --soak</c>.</summary>
    public static bool IsSoak { get; } = Environment.GetEnvironmentVariable("REDOUBT_SOAK") is { Length: > 0 };

    /// <summary>Only the quick tier runs: neither that variable nor <c>REDOUBT_FULL</c> is set.</summary>
    public static bool IsQuick { get; } = !IsSoak && Environment.GetEnvironmentVariable("REDOUBT_FULL") is null or "";

    /// <summary>How long a soak lasts: <c>REDOUBT_SOAK_MINUTES</c>, or else its usual minutes.</summary>
    public static TimeSpan SoakLength(int minutes) =>
        TimeSpan.FromMinutes(int.TryParse(Environment.GetEnvironmentVariable("REDOUBT_SOAK_MINUTES"), out int asked) ? asked : minutes);
}
