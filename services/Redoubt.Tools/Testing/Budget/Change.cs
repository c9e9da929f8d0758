using System.Globalization;
using Redoubt.Local;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Testing.Budget;

/// <summary>The change under test: how the work tree differs from a base commit.</summary>
/// <param name="Files">Paths from the top of the checkout. Null when git cannot tell.</param>
/// <param name="Description">For the run's first line.</param>
/// <param name="Head">The commit that is checked out; empty without one.</param>
internal sealed record Change(IReadOnlyList<string>? Files, string Description, string Head)
{
    /// <summary>In a clone without commits of its own, as on CI, the commits of so many seconds before its head are the change.</summary>
    private const long RecentSeconds = 12 * 60 * 60;

    /// <summary>Asks git.</summary>
    /// <param name="root">The top of the checkout.</param>
    /// <param name="since">The base. Null: the upstream branch if the tree differs from it, else the last older commit.</param>
    /// <param name="cancellation">Ends git.</param>
    /// <exception cref="CliException">The base that was named is no commit.</exception>
    public static async Task<Change> FindAsync(string root, string? since, CancellationToken cancellation)
    {
        async Task<string?> GitAsync(params string[] arguments) =>
            Tool.Find("git") is { } git && await Tool.RunAsync(git, arguments, root, null, cancellation) is { ExitCode: 0 } run
                ? run.Output.Trim()
                : null;

        async Task<Change?> SinceAsync(string? revision, string head) =>
            revision is { Length: > 0 } && await GitAsync("merge-base", "--end-of-options", revision, "HEAD") is { } commit
            && await GitAsync("diff", "--name-only", "--no-renames", "--relative", "-z", commit) is { } changed
            && $"{changed}\0{await GitAsync("ls-files", "--others", "--exclude-standard", "-z")}"
                .Split('\0', StringSplitOptions.RemoveEmptyEntries) is var files
                ? new Change(files, $"{files.Length} {(files.Length == 1 ? "file has" : "files have")} changed since {commit[..8]}", head)
                : null;

        string[] last = (await GitAsync("log", "-1", "--format=%H %ct"))?.Split(' ') ?? ["", "0"];
        if (since is not null)
        {
            return await SinceAsync(since, last[0]) ?? throw new CliException(
                $"--since takes a commit of this checkout, such as origin/main or HEAD~3, and '{since}' is none.", CliException.WrongUsage);
        }

        string before = $"--before=@{long.Parse(last[1], CultureInfo.InvariantCulture) - RecentSeconds}";
        return await SinceAsync("@{upstream}", last[0]) is { Files.Count: > 0 } own ? own
            : await SinceAsync(await GitAsync("rev-list", "-1", "--first-parent", before, "HEAD"), last[0])
                ?? new Change(null, "git cannot tell what has changed", last[0]);
    }
}
