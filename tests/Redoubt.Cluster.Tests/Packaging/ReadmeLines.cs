namespace Redoubt.Cluster.Tests.Packaging;

/// <summary>The commands of the README's first screen, by the test that runs them. tests/EndToEnd runs those for Kubernetes.</summary>
internal static class ReadmeLines
{
    public static string Up => Starting("./redoubt up").Single();

    public static string Pack => Starting("./redoubt pack").Single();

    public static string Install => Starting("dotnet tool install").Single();

    /// <summary>Left out: these tests run inside that command, which would start them again without end.</summary>
    public static IEnumerable<string> Test => Starting("./redoubt test");

    public static IReadOnlyList<string> All => MarkdownCode.ShellLines(Checkout.PathOf("README.md"), "Redoubt");

    private static IEnumerable<string> Starting(string words) => All.Where(line => line.StartsWith(words, StringComparison.Ordinal));
}
