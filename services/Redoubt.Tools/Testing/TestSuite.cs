using System.Text.Json.Nodes;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Testing;

/// <summary>A test project, built as an xUnit executable.</summary>
/// <param name="Name">Its assembly's name.</param>
/// <param name="Folder">The folder of its project file.</param>
internal sealed record TestSuite(string Name, string Folder)
{
    private const string EndToEnd = "Redoubt.EndToEnd";

    /// <summary>Suites whose tests assert no time and have no short timeout, so that they pass on a machine without spare CPU.</summary>
    private static readonly string[] Untimed =
    [
        EndToEnd, "Redoubt.Verify.Tests", "Redoubt.Simulation.Tests", "Redoubt.Wal.Tests", "Redoubt.Protocol.Tests",
        "Redoubt.Control.Tests", "Redoubt.Orchestration.Tests", "Redoubt.Docs.Tests",
    ];

    private static readonly string[] Order =
        [.. Untimed, "Redoubt.Cluster.Tests", "Redoubt.Operator.Tests", "Redoubt.Storage.Tests", "Redoubt.Compute.Tests"];

    /// <summary>The executable.</summary>
    public string Assembly => Path.Combine(RepositoryLayout.BuildOutput(Folder), Name + ".dll");

    /// <summary>Whether it is the end-to-end suite, whose parallel tests leave no CPU time to others.</summary>
    public bool IsEndToEnd => Name is EndToEnd;

    /// <summary>Whether it may run beside the parallel tests of the end-to-end suite.</summary>
    public bool IsUntimed => Untimed.Contains(Name);

    /// <summary>The variables from which <c>tests/Shared/Tiers/Tier.cs</c> learns the tier.</summary>
    public static Dictionary<string, string> VariablesOf(TestTier tier) => new()
    {
        ["REDOUBT_FULL"] = tier == TestTier.Quick ? "" : "1",
        ["REDOUBT_SOAK"] = tier == TestTier.Soak ? "1" : "",
    };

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

    /// <summary>Asks the built suite for its tests of a tier and of the tiers before it.</summary>
    /// <exception cref="CliException">It does not answer with a list.</exception>
    public async Task<IReadOnlyList<TestMethod>> ListAsync(TestTier tier, CancellationToken cancellation)
    {
        var listed = await Tool.RunAsync(
            RepositoryLayout.DotnetHost, [Assembly, "-list", "full/json", "-noColor"], null, VariablesOf(tier), cancellation);
        if (listed.ExitCode != 0 || !listed.Output.StartsWith('['))
        {
            throw new CliException($"{Name} cannot list its tests: {listed.LastLine}");
        }

        return [.. JsonNode.Parse(listed.Output)!.AsArray().Select(test => MethodOf(test!)).DistinctBy(method => method.Name)];
    }

    private TestMethod MethodOf(JsonNode test) =>
        new(this, (string)test["Class"]!, (string)test["Method"]!, IsExclusive: test["Traits"]?["exclusive"] is not null);
}
