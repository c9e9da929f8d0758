namespace Redoubt.Cli.Testing;

/// <summary>A test project, built as an xUnit executable.</summary>
/// <param name="Name">Its assembly's name.</param>
/// <param name="Folder">The folder of its project file.</param>
internal sealed record TestSuite(string Name, string Folder)
{
    private const string Cluster = "Redoubt.Cluster.Tests";
    private const string EndToEnd = "Redoubt.EndToEnd";

    /// <summary>Suites whose tests assert no time and have no short timeout, so that they pass on a machine without spare CPU.</summary>
    private static readonly string[] Untimed =
    [
        EndToEnd, "Redoubt.Verify.Tests", "Redoubt.Simulation.Tests", "Redoubt.Wal.Tests", "Redoubt.Protocol.Tests",
        "Redoubt.Control.Tests", "Redoubt.Docs.Tests",
    ];

    private static readonly string[] Order =
        [.. Untimed, Cluster, "Redoubt.Operator.Tests", "Redoubt.Storage.Tests", "Redoubt.Compute.Tests"];

    /// <summary>The executable.</summary>
    public string Assembly => Path.Combine(Folder, "bin", "Release", "net10.0", Name + ".dll");

    /// <summary>
    /// Whether its tests start whole clusters. Those are in the quick tier only when marked; all others are unless marked.
    /// </summary>
    public bool StartsClusters => Name is Cluster or EndToEnd;

    /// <summary>Whether it is the end-to-end suite, whose parallel tests leave no CPU time to others.</summary>
    public bool IsEndToEnd => Name is EndToEnd;

    /// <summary>Whether it may run beside the parallel tests of the end-to-end suite.</summary>
    public bool IsUntimed => Untimed.Contains(Name);

    /// <summary>The suites of a checkout: the untimed ones, and then the others, the longest first.</summary>
    public static IReadOnlyList<TestSuite> In(string root)
    {
        string tests = Path.Combine(root, "tests");
        return
        [
            .. Directory.EnumerateDirectories(tests, "*.Tests")
                .Where(folder => Directory.EnumerateFiles(folder, "*.csproj").Any())
                .Select(folder => new TestSuite(Path.GetFileName(folder), folder))
                .Append(new TestSuite(EndToEnd, Path.Combine(tests, "EndToEnd")))
                .OrderBy(suite => (uint)Array.IndexOf(Order, suite.Name))
                .ThenBy(suite => suite.Name, StringComparer.Ordinal),
        ];
    }

    /// <summary>xUnit's arguments that select a tier's tests, by the traits of tests/Shared/Tiers.</summary>
    /// <param name="tier">The tier.</param>
    /// <param name="filter">A part of the tests' full names; null: all.</param>
    /// <param name="exclusive">True: the tests that need the machine for themselves. False: the others.</param>
    /// <returns>Null when the suite can have no such test.</returns>
    public IReadOnlyList<string>? Select(TestTier tier, string? filter, bool exclusive)
    {
        string[]? byTier = tier switch
        {
            TestTier.Quick when StartsClusters => exclusive ? null : ["-trait", "tier=quick"],
            TestTier.Quick => ["-trait-", "tier=full", "-trait-", "tier=soak"],
            TestTier.Full => ["-trait-", "tier=soak"],
            _ => [],
        };
        string[] byCompany = exclusive ? ["-trait", "exclusive=true", "-parallelMode", "none"] : ["-trait-", "exclusive=true"];
        string[] byName = filter is null ? [] : ["-method", $"*{filter}*"];
        return byTier is null ? null : [.. byTier, .. byCompany, .. byName];
    }
}
