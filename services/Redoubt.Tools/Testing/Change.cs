using System.Globalization;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Testing;

/// <summary>The change under test: the files that differ from a base commit, and the commit that is checked out.</summary>
/// <remarks>Both are empty outside a git repository.</remarks>
internal sealed record Change(string[] Files, string Head)
{
    /// <summary>In a clone without commits of its own, as on CI, the commits of so many seconds before its head are the change.</summary>
    private const long RecentSeconds = 12 * 60 * 60;

    /// <summary>Without <paramref name="since"/>, the base is the upstream branch if the tree differs from it.</summary>
    /// <exception cref="CliException"><paramref name="since"/> is no commit.</exception>
    public static async Task<Change> FindAsync(string root, string? since, CancellationToken cancellation)
    {
        string[] head = (await GitAsync("log", "-1", "--format=%H %ct"))?.Split(' ') ?? ["", "0"];
        string[]? files = await FilesSinceAsync(since ?? "@{upstream}");
        if (since is not null && files is null)
        {
            throw new CliException(
                $"--since takes a commit of this checkout, such as origin/main or HEAD~3, and '{since}' is none.", CliException.WrongUsage);
        }

        if (since is null && files is null or [])
        {
            string before = $"--before=@{long.Parse(head[1], CultureInfo.InvariantCulture) - RecentSeconds}";
            files = await FilesSinceAsync(await GitAsync("rev-list", "-1", "--first-parent", before, "HEAD") ?? "");
        }

        return new Change(files ?? [], head[0]);

        async Task<string[]?> FilesSinceAsync(string revision)
        {
            if (await GitAsync("merge-base", "--end-of-options", revision, "HEAD") is not { } commit)
            {
                return null;
            }

            string? changed = await GitAsync("diff", "--name-only", "--no-renames", "--relative", "-z", commit);
            string? untracked = await GitAsync("ls-files", "--others", "--exclude-standard", "-z");
            return $"{changed}\0{untracked}".Split('\0', StringSplitOptions.RemoveEmptyEntries);
        }

        async Task<string?> GitAsync(params string[] arguments) =>
            Tool.Find("git") is { } git && await Tool.RunAsync(git, arguments, root, null, cancellation) is { ExitCode: 0 } run
                ? run.Output.Trim()
                : null;
    }

    /// <summary>Whether a file that is named after the test's class has changed in its suite.</summary>
    public bool Includes(TestMethod test) => Files.Any(path =>
        path.StartsWith($"tests/{Path.GetFileName(test.Suite.Folder)}/", StringComparison.Ordinal)
        && Path.GetFileName(path).Split('.')[0] == test.Class.Split('+')[0].Split('.')[^1]);
}
