namespace Redoubt.Docs.Tests.Links;

/// <summary>Nothing refers to a page or a heading that is gone.</summary>
public sealed class LinkTests
{
    [Fact]
    public void Every_relative_link_leads_to_a_file_and_its_heading() => AssertNone(new LinkChecker(Repository.Root).BrokenLinks());

    [Fact]
    public void Every_page_that_code_chart_or_examples_name_exists() => AssertNone(new LinkChecker(Repository.Root).BrokenPaths());

    [Fact]
    public void Missing_files_headings_and_decisions_are_found()
    {
        // Spelled in two parts, so that this file names no missing page.
        const string Manual = "docs";
        var root = Directory.CreateTempSubdirectory("redoubt-links-");
        try
        {
            root.CreateSubdirectory($"{Manual}/decisions");
            Write($"{Manual}/decisions/0001-first.md", "# First");
            Write($"{Manual}/page.md", "# Page\n## PostgreSQL's `log`\n[up](../README.md) [self](#page) [bad](#none)");
            Write("README.md", $"""
                [good]({Manual}/page.md#postgresqls-log) [url](https://example.invalid/{Manual}/x) `[code](none.md)`

                | a |
                |---|
                | [bad](gone.md) |
                """);
            Write("code.cs", $"{Manual}/page.md. {Manual}/decisions/0001, {Manual}/decisions/0002 {Manual}/gone.md {Manual}/page.md#x");

            var checker = new LinkChecker(root.FullName);
            Assert.Equal(["README.md: gone.md", $"{Manual}/page.md: #none"], checker.BrokenLinks());
            Assert.Equal(
                [$"code.cs: {Manual}/decisions/0002", $"code.cs: {Manual}/gone.md", $"code.cs: {Manual}/page.md#x"], checker.BrokenPaths());
        }
        finally
        {
            root.Delete(recursive: true);
        }

        void Write(string name, string text) => File.WriteAllText(Path.Combine(root.FullName, name), text);
    }

    private static void AssertNone(IEnumerable<string> broken)
    {
        string list = string.Join('\n', broken);
        Assert.True(list.Length == 0, $"These lead nowhere:\n{list}");
    }
}
