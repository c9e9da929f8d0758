using System.Text.RegularExpressions;
using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace Redoubt.Docs.Tests.Links;

/// <summary>Finds references to files and headings that do not exist. It follows no URL.</summary>
/// <param name="root">The top folder of a checkout.</param>
internal sealed partial class LinkChecker(string root)
{
    private static readonly MarkdownPipeline Pipeline =
        new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub).Build();

    /// <summary>Build output, state, and the files of older releases, which refer to the manual of their time.</summary>
    private static readonly string[] Skipped =
        [".git", ".redoubt", ".vs", ".idea", "bin", "obj", "node_modules", "TestResults", "BenchmarkDotNet.Artifacts", "releases"];

    private readonly Dictionary<string, MarkdownDocument> _pages = [];

    /// <summary>Relative links and images of all Markdown files, as <c>FILE: TARGET</c>.</summary>
    public IEnumerable<string> BrokenLinks() =>
        from file in Files(root)
        where Path.GetExtension(file) == ".md"
        from link in Parse(file).Descendants<LinkInline>()
        let target = link.Url ?? ""
        where !Scheme().IsMatch(target)
        where !Exists(target.StartsWith('#') ? file + target : Path.Combine(Path.GetDirectoryName(file)!, Uri.UnescapeDataString(target)))
        select $"{Path.GetRelativePath(root, file)}: {target}";

    /// <summary>Paths into the manual that any file names, as <c>FILE: PATH</c>. A decision may be named by its number alone.</summary>
    public IEnumerable<string> BrokenPaths() =>
        from file in Files(root)
        from match in ManualPath().Matches(File.ReadAllText(file))
        let path = Path.Combine(root, match.Value)
        where !Exists(path) && !IsDecision(path)
        select $"{Path.GetRelativePath(root, file)}: {match.Value}";

    private static bool IsDecision(string path) =>
        DecisionNumber().IsMatch(path) && Directory.EnumerateFiles(Path.GetDirectoryName(path)!, Path.GetFileName(path) + "-*.md").Any();

    private static IEnumerable<string> Files(string folder) => Directory.EnumerateFileSystemEntries(folder)
        .Where(entry => !Skipped.Contains(Path.GetFileName(entry)) && new FileInfo(entry).LinkTarget is null)
        .Order(StringComparer.Ordinal)
        .SelectMany(entry => Directory.Exists(entry) ? Files(entry) : [entry]);

    private bool Exists(string target)
    {
        int hash = target.IndexOf('#', root.Length);
        string path = Path.GetFullPath(hash < 0 ? target : target[..hash]);
        return Path.Exists(path) && (hash < 0 || Path.GetExtension(path) != ".md"
            || Parse(path).Descendants<HeadingBlock>().Any(heading => heading.GetAttributes().Id == target[(hash + 1)..]));
    }

    private MarkdownDocument Parse(string path) =>
        _pages.TryGetValue(path, out var page) ? page : _pages[path] = Markdown.Parse(File.ReadAllText(path), Pipeline);

    [GeneratedRegex("^[a-z]+:")]
    private static partial Regex Scheme();

    /// <summary>Not after another folder's or a host's name, and without the full stop of a sentence.</summary>
    [GeneratedRegex(@"(?<![\w-]/?)docs/[\w./#-]*\w")]
    private static partial Regex ManualPath();

    [GeneratedRegex(@"/decisions/\d{4}$")]
    private static partial Regex DecisionNumber();
}
