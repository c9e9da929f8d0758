using System.Text.RegularExpressions;
using Redoubt.Cli.Shell;
using Redoubt.Local.Toolchain;
using Redoubt.Tools.Commands;

namespace Redoubt.Cluster.Tests.Packaging;

/// <summary>The commands of the README and the quickstart, read from those pages and run through the launcher.</summary>
public sealed class FirstStepsTests
{
    private const string BothRows = @" 1 \| lamp\n +2 \| desk\n\(2 rows\)";

    [Fact]
    [Quick]
    public void Every_command_of_the_README_is_run_by_a_test_except_the_tests_themselves()
    {
        // tests/EndToEnd runs those for Kubernetes.
        Assert.Equal([.. Readme("Try it"), .. Readme("On Kubernetes"), .. Readme("Tests")], Readme(null));
        foreach (string line in Readme("Tests"))
        {
            string[] arguments = line.Split('#')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..];
            Assert.Equal("test", CommandTree.Parse(arguments, ToolCommands.Create).CommandResult.Command.Name);
        }
    }

    [Fact]
    public async Task The_README_starts_connects_branches_and_undoes_as_written()
    {
        await using var checkout = await Checkout.CreateAsync();
        Assert.Matches($"(?s)postgresql://.*INSERT 0 2\n.*DROP TABLE\n.*{BothRows}", await checkout.Shell.RunAsync(Readme("Try it")));
        Assert.Contains("\"Stopped\"", await checkout.Shell.RunAsync("./redoubt status -o json"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plain_up_prints_a_URI_that_takes_a_commit_and_Ctrl_C_stops_it()
    {
        await using var checkout = await Checkout.CreateAsync();
        using var up = checkout.Shell.Start("./redoubt up");
        var lines = new List<string>();
        while (await up.StandardOutput.ReadLineAsync() is { } line && !line.StartsWith("Ctrl-C", StringComparison.Ordinal))
        {
            lines.Add(line);
        }

        var rest = up.StandardOutput.ReadToEndAsync();
        string uri = Assert.Single(lines, line => line.StartsWith("postgresql://", StringComparison.Ordinal));
        await Commands.ExecuteAsync(uri, "CREATE TABLE visits AS SELECT 1 AS id");
        Assert.Equal(1, await Commands.ExecuteAsync(uri, "TABLE visits"));

        await Tool.RunAsync("sh", ["-c", $"kill -INT {up.Id}"]);
        await Wait.ForAsync("up to end", up.WaitForExitAsync());
        Assert.True(up.ExitCode == 0, await rest);
        Assert.Contains("\"Stopped\"", await checkout.Shell.RunAsync("./redoubt status -o json"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_quickstart_prints_what_it_shows_and_leaves_no_cluster()
    {
        await using var checkout = await Checkout.CreateAsync();
        string page = Checkout.PathOf("docs/quickstart.md");
        string output = await checkout.Shell.RunAsync(["exec 2>&1", .. MarkdownCode.ShellLines(page)]);

        int position = 0;
        foreach (string line in MarkdownCode.OutputLines(page))
        {
            var found = new Regex(Pattern(line), RegexOptions.Multiline).Match(output, position);
            Assert.True(found.Success, $"The page shows \"{line}\", and the commands went on with:\n{output[position..]}");
            position = found.Index + found.Length;
        }

        Assert.Equal("[]", (await checkout.Shell.RunAsync("./redoubt list -o json")).Trim());
    }

    private static IReadOnlyList<string> Readme(string? heading) => MarkdownCode.ShellLines(Checkout.PathOf("README.md"), heading);

    /// <summary>Matches a whole line. An ellipsis stands for what differs between runs, and the widths of columns may differ too.</summary>
    private static string Pattern(string shown)
    {
        var words = shown.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Regex.Escape);
        return $"^ *{string.Join(" +", words).Replace("…", ".*", StringComparison.Ordinal)} *$";
    }
}
