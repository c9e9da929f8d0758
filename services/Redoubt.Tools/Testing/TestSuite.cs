using System.Text.Json.Nodes;
using Redoubt.Local;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Testing;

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
        "Redoubt.Control.Tests", "Redoubt.Orchestration.Tests", "Redoubt.Docs.Tests",
    ];

    private static readonly string[] Order =
        [.. Untimed, Cluster, "Redoubt.Operator.Tests", "Redoubt.Storage.Tests", "Redoubt.Compute.Tests"];

    /// <summary>The executable.</summary>
    public string Assembly => Path.Combine(RepositoryLayout.BuildOutput(Folder), Name + ".dll");

    /// <summary>
    /// Whether its tests start whole clusters. Those are in the quick tier only when marked; all others are unless marked.
    /// </summary>
    public bool StartsClusters => Name is Cluster or EndToEnd;

    /// <summary>Whether it is the end-to-end suite, whose parallel tests leave no CPU time to others.</summary>
    public bool IsEndToEnd => Name is EndToEnd;

    /// <summary>Whether it may run beside the parallel tests of the end-to-end suite.</summary>
    public bool IsUntimed => Untimed.Contains(Name);

    /// <summary>Whether a folder of <c>tests</c> with this name holds a suite.</summary>
    public static bool IsFolderOfSuite(string name) => name == "EndToEnd" || name.EndsWith(".Tests", StringComparison.Ordinal);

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

    /// <summary>Asks the built suite for its tests, and places them by the traits of tests/Shared/Tiers.</summary>
    /// <exception cref="CliException">It does not answer with a list.</exception>
    public async Task<IReadOnlyList<TestMethod>> ListAsync(CancellationToken cancellation)
    {
        var listed = await Tool.RunAsync(
            RepositoryLayout.DotnetHost, [Assembly, "-list", "full/json", "-noColor"], cancellation: cancellation);
        if (listed.ExitCode != 0 || !listed.Output.StartsWith('['))
        {
            throw new CliException($"{Name} cannot list its tests: {listed.LastLine}");
        }

        return [.. JsonNode.Parse(listed.Output)!.AsArray().Select(test => MethodOf(test!)).DistinctBy(method => method.Name)];
    }

    private TestMethod MethodOf(JsonNode test)
    {
        bool Has(string trait, string value) => test["Traits"]?[trait]?.AsArray().Any(given => (string?)given == value) == true;

        bool isExclusive = Has("exclusive", "true");
        var tier = Has("tier", "soak") ? TestTier.Soak
            : Has("tier", "quick") && StartsClusters ? TestTier.Quick
            : Has("tier", "full") || StartsClusters ? TestTier.Full
            : TestTier.Quick;
        return new TestMethod(this, (string)test["Class"]!, (string)test["Method"]!, tier, isExclusive) { IsSlow = Has("slow", "true") };
    }
}
