using Redoubt.Local.Toolchain;

namespace Redoubt.Shim.Tests;

/// <summary>Which of pgshim's files use each other, by the symbols of their object files (docs/internals/compute.md).</summary>
public sealed class LayerTests : IDisposable
{
    private static readonly string Source = Path.Combine(RepositoryLayout.Root, "services", "pgshim");

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-layers-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Files_use_only_lower_folders_and_form_no_circle()
    {
        var symbols = await ReadSymbolsAsync();
        var definitions = symbols.Where(symbol => symbol.IsDefined).ToDictionary(symbol => symbol.Name);
        var uses = symbols.Where(symbol => !symbol.IsDefined && definitions.ContainsKey(symbol.Name))
            .ToLookup(symbol => symbol.File, symbol => definitions[symbol.Name]);
        Assert.Contains(uses["pages/reads.c"], used => used.File == "pages/fetch.c");

        List<string> problems = [];
        foreach (var file in uses)
        {
            foreach (var used in file)
            {
                // An exported symbol is a function of libc, which any folder may call.
                if (!used.IsExported && FolderOf(used.File) != FolderOf(file.Key) && LayerOf(used.File) >= LayerOf(file.Key))
                {
                    problems.Add($"{file.Key} uses {used.Name} of {used.File}, which is not in a lower folder.");
                }

                if (!used.IsExported && JobOf(file.Key) is { } job && JobOf(used.File) is { } other && job != other)
                {
                    problems.Add($"{file.Key} uses {used.Name} of {used.File}, which belongs to another job.");
                }

                if (Reaches(used.File, file.Key, []))
                {
                    problems.Add($"{file.Key} uses {used.Name} of {used.File}, which leads back to it.");
                }
            }
        }

        Assert.True(problems.Count == 0, string.Join('\n', problems));

        bool Reaches(string from, string to, HashSet<string> seen) =>
            from == to || (seen.Add(from) && uses[from].Any(next => Reaches(next.File, to, seen)));
    }

    [Fact]
    public void Files_of_sessions_include_only_headers_of_their_own_or_a_lower_folder()
    {
        var includes = (
            from path in Directory.GetFiles(Path.Combine(Source, "sessions"), "*", SearchOption.AllDirectories)
            from line in File.ReadLines(path)
            where line.StartsWith("#include \"", StringComparison.Ordinal)
            let header = Path.GetFullPath(line.Split('"')[1], Path.GetDirectoryName(path)!)
            select (File: Path.GetRelativePath(Source, path), Header: Path.GetRelativePath(Source, header))).ToList();
        Assert.Contains(("sessions/state/state.h", "sessions/api/api.h"), includes);
        Assert.DoesNotContain(includes, use => FolderOf(use.Header) != FolderOf(use.File) && LayerOf(use.Header) >= LayerOf(use.File));
    }

    private static string? FolderOf(string file) => Path.GetDirectoryName(file);

    private static string? JobOf(string file) => file.Split('/') is [("pages" or "wal" or "sessions") and var job, ..] ? job : null;

    private static int LayerOf(string file) => FolderOf(file) switch
    {
        "base" => 0,
        "files" => 1,
        "sessions/api" => 2,
        "sessions/identity" or "sessions/statements" or "sessions/state" => 3,
        "sessions/pool" => 4,
        "pages" or "wal" or "sessions" => 5,
        "libc" => 6,
        "" => 7,
        _ => throw new InvalidOperationException($"The folder of {file} has no layer."),
    };

    private async Task<List<Symbol>> ReadSymbolsAsync()
    {
        List<Symbol> symbols = [];
        string compiled = Path.Combine(_folder, "part.o");
        foreach (string file in Directory.GetFiles(Source, "*.c", SearchOption.AllDirectories))
        {
            var built = await Tool.RunAsync("cc", ["-c", "-o", compiled, file]);
            Assert.True(built.ExitCode == 0, built.Error);
            var listed = await Tool.RunAsync("readelf", ["--syms", "--wide", compiled]);
            Assert.True(listed.ExitCode == 0, listed.Error);
            foreach (string line in listed.Output.Split('\n'))
            {
                if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [.., "GLOBAL", var visibility, var section, var name])
                {
                    symbols.Add(new Symbol(Path.GetRelativePath(Source, file), name, section != "UND", visibility == "DEFAULT"));
                }
            }
        }

        return symbols;
    }

    private sealed record Symbol(string File, string Name, bool IsDefined, bool IsExported);
}
