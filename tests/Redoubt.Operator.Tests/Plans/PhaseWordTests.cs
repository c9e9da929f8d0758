using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>The word that <c>kubectl get</c> shows for the reason of a problem.</summary>
public sealed class PhaseWordTests
{
    [Fact]
    public void Every_documented_reason_has_its_documented_word()
    {
        var rows = File.ReadLines(Repository.PathOf("docs", "reference", "conditions.md"))
            .SkipWhile(line => !line.StartsWith("| word in the phase", StringComparison.Ordinal))
            .Skip(2)
            .TakeWhile(line => line.StartsWith('|'))
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
            .SelectMany(cells => cells[2].Split(", ").Select(reason => (Reason: reason.Trim('`'), Words: cells[1].Split(", "))))
            .ToList();

        Assert.Contains(rows, row => row.Reason == "AllVolumesLost");
        Assert.All(rows, row => Assert.Contains(Phases.WordFor(row.Reason), row.Words));
        Assert.All(rows, row => Assert.NotEqual(Phases.WordFor("NoSuchReason"), Phases.WordFor(row.Reason)));
    }
}
