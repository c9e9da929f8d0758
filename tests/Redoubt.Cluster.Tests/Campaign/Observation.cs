namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>What one query saw of the campaign's tables.</summary>
/// <param name="Source">Who answered, for messages.</param>
/// <param name="Counts">The number of commits of each client.</param>
/// <param name="Tokens">The tokens of each client's entries, oldest first.</param>
internal sealed record Observation(string Source, long[] Counts, long[][] Tokens)
{
    public static Observation Empty(int clients) =>
        new("no commit", new long[clients], [.. Enumerable.Repeat(Array.Empty<long>(), clients)]);

    public override string ToString() => $"{Source} at {string.Join('/', Counts)}";
}
