using System.Globalization;

namespace Redoubt.Storage.Tests;

/// <summary>The seed of a test that makes other choices in every run. <c>REDOUBT_SEED</c> repeats a run.</summary>
internal static class TestSeed
{
    /// <summary>Takes a seed and writes it to the test's output.</summary>
    public static int Take()
    {
        int seed = int.TryParse(Environment.GetEnvironmentVariable("REDOUBT_SEED"), CultureInfo.InvariantCulture, out int given)
            ? given
            : Random.Shared.Next(1 << 30);
        TestContext.Current.TestOutputHelper?.WriteLine($"REDOUBT_SEED={seed}");
        return seed;
    }
}
