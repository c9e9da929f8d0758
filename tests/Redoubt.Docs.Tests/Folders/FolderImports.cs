using System.Text.RegularExpressions;

namespace Redoubt.Docs.Tests.Folders;

/// <summary>Reads from C# source which namespaces import which: by using lines, and by qualified names of types.</summary>
internal static partial class FolderImports
{
    /// <summary>The pairs of namespaces that import each other, each as "A B" in ordinal order, with the files that make it.</summary>
    public static Dictionary<string, string> Pairs(IEnumerable<(string Path, string Text)> sources)
    {
        var files = sources.Select(file => (file.Path, Home: Namespace().Match(file.Text).Groups[1].Value, Code: CodeOf(file.Text)))
            .Where(file => file.Home.Length > 0).ToList();
        var homes = files.Select(file => (Name: file.Home, file.Home))
            .Concat(files.SelectMany(file => Type().Matches(file.Code).Select(type => (Name: $"{file.Home}.{type.Groups[1]}", file.Home))))
            .DistinctBy(known => known.Name).ToDictionary(known => known.Name, known => known.Home);
        var imports = files.SelectMany(file => Imported(file.Home, file.Code, homes).Select(to => (From: file.Home, To: to, file.Path)))
            .ToLookup(import => (import.From, import.To), import => import.Path);
        return imports.Select(import => import.Key)
            .Where(pair => string.CompareOrdinal(pair.From, pair.To) < 0 && imports.Contains((pair.To, pair.From)))
            .ToDictionary(
                pair => $"{pair.From} {pair.To}",
                pair => $"{string.Join(", ", imports[pair])} one way, and {string.Join(", ", imports[(pair.To, pair.From)])} the other");
    }

    private static string CodeOf(string text) => CommentOrText().Replace(Namespace().Replace(text, ""), "${kept}");

    private static IEnumerable<string> Imported(string home, string code, Dictionary<string, string> homes)
    {
        string[] scopes = home.Split('.');
        var used = Using().Matches(code).Select(line => line.Groups[1].Value).Where(homes.ContainsKey).Select(name => homes[name]);

        // A qualified name may begin in any enclosing namespace, and go on with members of the type.
        var qualified =
            from parts in Qualified().Matches(code).Select(name => name.Value).Distinct().Select(name => name.Split('.'))
            from depth in Enumerable.Range(0, scopes.Length + 1)
            from length in Enumerable.Range(2, parts.Length - 1)
            let name = string.Join('.', scopes.Take(depth).Concat(parts.Take(length)))
            where homes.TryGetValue(name, out string? found) && found != name
            select homes[name];
        return used.Concat(qualified).Distinct();
    }

    [GeneratedRegex(@"^namespace ([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"^(?:global )?using (?:\w+ = )?(?:global::)?([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Using();

    [GeneratedRegex(@"^(?:[a-z]+ )*(?:class|struct|record|interface|enum|delegate [^(\n]+) (\w+)", RegexOptions.Multiline)]
    private static partial Regex Type();

    [GeneratedRegex(@"(?<!\w|[\w)\]?!]\.)[A-Z]\w*(?:\.[A-Z]\w*)+")]
    private static partial Regex Qualified();

    /// <summary>An interpolated string is kept, because it holds code.</summary>
    [GeneratedRegex("""(?<kept>\$"(?:\\.|[^"\\\n])*")|'\\?.'|"(?:\\.|[^"\\\n])*"|//.*""")]
    private static partial Regex CommentOrText();
}
