using System.Globalization;

namespace Redoubt.Cluster.Tests;

/// <summary>The seed of a test's random choices. Only a soak takes other steps in each run.</summary>
internal static class Seeds
{
    /// <summary><c>REDOUBT_SEED</c>; else a new seed in a soak, and the test's own in the other tiers.</summary>
    public static int Choose(int usual)
    {
        int seed = Environment.GetEnvironmentVariable("REDOUBT_SEED") is [_, ..] given ? int.Parse(given, CultureInfo.InvariantCulture)
            : Tier.IsSoak ? Environment.TickCount : usual;
        TestContext.Current.SendDiagnosticMessage($"REDOUBT_SEED={seed}");
        return seed;
    }

    /// <summary>All of them in a random order, again and again.</summary>
    public static T[] Deal<T>(this Random random, T[] deck, int count) =>
        [.. Enumerable.Range(0, count).SelectMany(_ => deck.OrderBy(_ => random.Next())).Take(count)];
}
