using System.Text.RegularExpressions;

namespace Redoubt.Docs.Tests.Folders;

/// <summary>Folders of the product do not import each other (docs/decisions/0174).</summary>
public sealed class FolderTests
{
    private const string Exceptions = "tests/folder-cycles.txt";

    [Fact]
    public void Only_the_listed_folders_import_each_other()
    {
        var sources = Sources("services").Concat(Sources("operator")).ToList();
        var found = FolderImports.Pairs(sources);
        var listed = File.ReadLines(Repository.PathOf(Exceptions)).Where(line => line is not ("" or ['#', ..])).ToList();
        string[] problems =
        [
            .. found.Keys.Except(listed).Select(pair => $"{pair} import each other: {found[pair]}. Move a type, or pass in what it needs."),
            .. listed.Except(found.Keys).Select(pair => $"{pair} do not import each other any more. Remove their line from {Exceptions}."),
            .. sources.Where(file => file.Text.Split('\n').Any(line => line.StartsWith("global using Redoubt.", StringComparison.Ordinal)))
                .Select(file => $"{file.Path} hides imports behind a global using. Put the line into the files that need it."),
        ];
        Assert.True(problems.Length == 0, string.Join('\n', problems));
    }

    [Fact]
    public void Only_the_pages_folder_knows_hydration_and_the_rows_of_pages()
    {
        const string Private = @"\b(Hydration|HydrationMark|RowValue|StoreKeys\.(Page\w*|WritePage|AfterAll|IsMadeImage))\b";
        var users = Sources("services/Redoubt.Storage").Where(file => Regex.IsMatch(file.Text, Private)).Select(file => file.Path).ToList();
        Assert.NotEmpty(users);
        Assert.All(users, path => Assert.StartsWith("services/Redoubt.Storage/Pages/", path, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("using App.Low;", true)]
    [InlineData("using static App.Low.Part;", true)]
    [InlineData("using Piece = App.Low.Part;", true)]
    [InlineData("using Parts = App.Low;", true)]
    [InlineData("int size = Low.Part.Size;", true)]
    [InlineData("int[] sizes = [.. global::App.Low.Part.Sizes];", true)]
    [InlineData("string size = $\"{Low.Part.Size}\";", true)]
    [InlineData("Low.Handler handler;", true)]
    [InlineData("/// <see cref=\"Low.Part\"/>", false)]
    [InlineData("string name = \"App.Low.Part\";", false)]
    [InlineData("int size = range.Low.Part;", false)]
    [InlineData("int size = Low.Size;", false)]
    public void An_import_counts_however_it_is_written(string line, bool isImport)
    {
        const string Low = "using App.High;\nnamespace App.Low;\ninternal record struct Part;\npublic delegate void Handler(int size);";
        var pairs = FolderImports.Pairs([("Low.cs", Low), ("High.cs", $"namespace App.High;\n{line}")]);
        Assert.Equal(isImport ? "App.High App.Low" : null, pairs.Keys.SingleOrDefault());
    }

    private static IEnumerable<(string Path, string Text)> Sources(string folder) =>
        Directory.EnumerateFiles(Repository.PathOf(folder), "*.cs", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(Repository.Root, file))
            .Where(file => !file.Split('/').Any(part => part is "obj" or "bin"))
            .Select(file => (file, File.ReadAllText(Repository.PathOf(file))));
}
