using Redoubt.Cli.Shell;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests.Packaging;

/// <summary>The commands of the README and the quickstart, read from those pages and run through the launcher.</summary>
public sealed class FirstStepsTests
{
    [Fact]
    [Quick]
    public void Every_command_of_the_README_is_run_by_a_test_except_the_tests_themselves()
    {
        Assert.Equal([ReadmeLines.Up, .. ReadmeLines.Test, ReadmeLines.Pack, ReadmeLines.Install], ReadmeLines.All);
        foreach (string line in ReadmeLines.Test)
        {
            string[] arguments = line.Split('#')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..];
            Assert.Equal("test", CommandTree.Parse(arguments).CommandResult.Command.Name);
        }
    }

    [Fact]
    public async Task The_first_command_of_the_README_prints_a_URI_that_takes_a_commit_and_Ctrl_C_stops_it()
    {
        await using var checkout = await Checkout.CreateAsync();
        using var up = checkout.Shell.Start(ReadmeLines.Up);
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
    public async Task The_quickstart_works_as_written_and_leaves_no_cluster()
    {
        await using var checkout = await Checkout.CreateAsync();
        string output = await checkout.Shell.RunAsync(MarkdownCode.ShellLines(Checkout.PathOf("docs/quickstart.md")));

        // After the loss of the primary's disk, on the replica, and in the restored cluster.
        const string Two = @" 1 \| lamp\n +2 \| desk\n";
        Assert.Matches($@"(?s){Two}\(2 rows\).*{Two}\(2 rows\).*DELETE 3\n.*DROP TABLE\n.*{Two} +3 \| chair\n\(3 rows\)", output);
        Assert.Equal("[]", (await checkout.Shell.RunAsync("./redoubt list -o json")).Trim());
    }
}
