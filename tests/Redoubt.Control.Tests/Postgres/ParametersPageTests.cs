using System.Text.RegularExpressions;
using Redoubt.Control.Postgres;

namespace Redoubt.Control.Tests.Postgres;

/// <summary>docs/reference/parameters.md lists what the code does.</summary>
public partial class ParametersPageTests
{
    [Fact]
    public void The_fixed_parameters_are_listed_with_their_values() => Assert.Equal(
        FixedParameters.All.Where(p => p.Allowed is null).Select(p => $"{p.Name}: {p.Value}").Order(StringComparer.Ordinal),
        Rows("Fixed").Select(r => $"{r.Name}: {string.Concat(r.Values)}").Order(StringComparer.Ordinal));

    [Fact]
    public void The_restricted_parameters_are_listed_with_their_values() => Assert.Equal(
        FixedParameters.All.Where(p => p.Allowed is not null).Select(p => $"{p.Name}: {string.Join(' ', p.Allowed!)}"),
        Rows("Restricted").Select(r => $"{r.Name}: {string.Join(' ', r.Values)}"));

    [Fact]
    public void The_parameters_with_a_warning_are_listed() => Assert.Equal(
        ParameterWarnings.Names.Order(StringComparer.Ordinal),
        Rows("Accepted with a warning").Select(r => r.Name).Order(StringComparer.Ordinal));

    /// <summary>Each name in the first column of a section's table, with the code words of the second.</summary>
    private static IEnumerable<(string Name, IEnumerable<string> Values)> Rows(string heading) =>
        from line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "parameters.md"))
            .SkipWhile(l => l != $"## {heading}").Skip(1).TakeWhile(l => !l.StartsWith('#'))
        where line.StartsWith("| `", StringComparison.Ordinal)
        let cells = line.Split('|')
        from name in Words(cells[1])
        select (name, Words(cells[2]));

    private static IEnumerable<string> Words(string cell) => Code().Matches(cell).Select(m => m.Groups[1].Value);

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Code();
}
