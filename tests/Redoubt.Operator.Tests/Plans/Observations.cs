using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Golden;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>The inputs of the golden cases, for tests that vary one.</summary>
internal static class Observations
{
    private const string Suffix = ".input.yaml";
    private static readonly string Folder = Repository.PathOf("tests", "Redoubt.Operator.Tests", "Golden", "Cases");

    public static IEnumerable<ClusterSnapshot> All => Directory.GetFiles(Folder, "*" + Suffix).Select(f => GoldenCase.Read(f).Snapshot());

    public static ClusterSnapshot Of(string name) => GoldenCase.Read(Path.Combine(Folder, name + Suffix)).Snapshot();
}
