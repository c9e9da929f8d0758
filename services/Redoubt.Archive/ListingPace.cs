namespace Redoubt.Archive;

/// <summary>How often a follower lists an archive. Stores charge for each listing, also for one that finds nothing.</summary>
public static class ListingPace
{
    private const int IdleDivisor = 10;

    /// <summary>The pause while log arrives.</summary>
    public static TimeSpan Shortest { get; } = TimeSpan.FromSeconds(1);

    /// <summary>The pause on an idle archive; also how late its next commit may be noticed.</summary>
    public static TimeSpan Longest { get; } = TimeSpan.FromSeconds(5);

    /// <summary>How long an archive is idle until the pause is <see cref="Longest"/>.</summary>
    public static TimeSpan IdleAfter => Longest * IdleDivisor;

    /// <summary>The pause before the next listing, when no log has arrived for so long.</summary>
    public static TimeSpan After(TimeSpan idle) => TimeSpan.FromTicks(Math.Clamp(idle.Ticks / IdleDivisor, Shortest.Ticks, Longest.Ticks));
}
