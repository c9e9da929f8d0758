using Redoubt.Local;

namespace Redoubt.Tools.Testing.Budget;

/// <summary>
/// Which tests a changed file concerns. A line of the list is <c>AREA paths TEXT…</c> or <c>AREA tests TEXT…</c>: a file belongs to every
/// area that has a part of its path, and a class to every area that has a part of its full name.
/// </summary>
internal sealed class TestAreas
{
    /// <summary>Where the list is, from the top of the checkout.</summary>
    public const string File = "tests/areas.txt";

    private readonly List<(string Area, string Text)> _paths = [], _tests = [];

    /// <exception cref="CliException">A line has neither form.</exception>
    public TestAreas(IEnumerable<string> lines)
    {
        foreach (var (index, line) in lines.Index().Where(l => !string.IsNullOrWhiteSpace(l.Item) && !l.Item.StartsWith('#')))
        {
            string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (words is not [var area, ("paths" or "tests") and var kind, .. [_, ..] texts])
            {
                throw new CliException($"{File}, line {index + 1}: write an area, 'paths' or 'tests', and parts of paths or class names.");
            }

            (kind == "paths" ? _paths : _tests).AddRange(texts.Select(text => (area, text)));
        }
    }

    /// <summary>The parts of paths that the list has.</summary>
    public IEnumerable<string> PathTexts => _paths.Select(path => path.Text);

    /// <summary>The parts of class names that the list has.</summary>
    public IEnumerable<string> TestTexts => _tests.Select(test => test.Text);

    /// <summary>The areas of a file, given by its path from the top of the checkout.</summary>
    public IEnumerable<string> OfPath(string path) => Matching(_paths, path);

    /// <summary>The areas of a test class.</summary>
    public IEnumerable<string> OfClass(string name) => Matching(_tests, name);

    /// <summary>How closely changed files concern a test.</summary>
    /// <remarks>A suite's file that is no test class concerns the whole suite. Any other file without an area concerns all.</remarks>
    public Relevance RelevanceOf(TestMethod test, IReadOnlyCollection<string> changed)
    {
        string suite = $"tests/{Path.GetFileName(test.Suite.Folder)}/", name = test.Class.Split('.', '+')[^1];
        var areas = OfClass(test.Class).ToHashSet();
        bool IsOfSuite(string path) => path.StartsWith(suite, StringComparison.Ordinal);
        bool IsOfAnySuite(string path) => path.Split('/') is ["tests", var folder, _, ..] && TestSuite.IsFolderOfSuite(folder);

        return changed.Any(path => IsOfSuite(path) && Path.GetFileName(path).Split('.')[0] == name) ? Relevance.Changed
            : changed.Any(path => IsOfAnySuite(path)
                ? IsOfSuite(path) && !path.EndsWith("Tests.cs", StringComparison.Ordinal)
                : OfPath(path).ToList() is var touched && (touched.Count == 0 || areas.Overlaps(touched))) ? Relevance.Touched
            : Relevance.Untouched;
    }

    private static IEnumerable<string> Matching(List<(string Area, string Text)> texts, string subject) =>
        texts.Where(entry => subject.Contains(entry.Text, StringComparison.Ordinal)).Select(entry => entry.Area).Distinct();
}
