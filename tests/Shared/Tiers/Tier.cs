namespace Redoubt.Shared;

/// <summary>The tier that is running, for tests whose number of cases or rounds depends on it.</summary>
internal static class Tier
{
    /// <summary><c>./redoubt test</c> without options.</summary>
    public static bool IsQuick { get; } = Environment.GetEnvironmentVariable("REDOUBT_QUICK") is { Length: > 0 };

    /// <summary><c>./redoubt test --soak</c>.</summary>
    public static bool IsSoak { get; } = Environment.GetEnvironmentVariable("REDOUBT_SOAK") is { Length: > 0 };

    /// <summary>How long a soak lasts: <c>REDOUBT_SOAK_MINUTES</c>, or else its usual minutes.</summary>
    public static TimeSpan SoakLength(int minutes) =>
        TimeSpan.FromMinutes(int.TryParse(Environment.GetEnvironmentVariable("REDOUBT_SOAK_MINUTES"), out int asked) ? asked : minutes);
}
