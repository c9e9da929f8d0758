using Redoubt.Cli.Commands;
using Redoubt.Local.Clusters;
using Spectre.Console;

namespace Redoubt.Cli.Tests;

/// <summary><c>status</c> speaks a user's words first.</summary>
public sealed class StatusTextTests
{
    private static readonly ClusterStatus Status = new()
    {
        Name = "shop",
        Phase = "Degraded",
        Message = "storage-2 is behind",
        Postgres = 17,
        Copies = 3,
        WriteQuorum = 2,
        Vdl = "0/40",
        Endpoints = new("postgresql://postgres@127.0.0.1:5432/postgres", []),
        Processes = [Copy(0, "complete"), Copy(1, "complete"), Copy(2, "behind")],
    };

    [Fact]
    public void The_state_and_the_way_to_connect_come_first() => Assert.Equal(
        """
        shop: Degraded, PostgreSQL 17
        storage-2 is behind
        Connect:  postgresql://postgres@127.0.0.1:5432/postgres
        Storage:  2 of 3 copies up to date; a commit needs 2
        """,
        string.Join('\n', StatusText.Summary(Status)));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_the_wide_table_has_positions_in_the_WAL(bool isWide)
    {
        using var output = new StringWriter();
        var console = AnsiConsole.Create(new() { Out = new AnsiConsoleOutput(output), Ansi = AnsiSupport.No });
        console.Profile.Width = 160;
        console.Write(StatusText.Table(Status, isWide));
        string text = output.ToString();
        Assert.Contains("ready, behind", text, StringComparison.Ordinal);
        string[] details = ["SCL", "VDL", "epoch", "0/20", "0/30", "0/40"];
        Assert.All(details, word => Assert.Equal(isWide, text.Contains(word, StringComparison.Ordinal)));
    }

    private static ClusterStatus.Member Copy(int index, string state) => new()
    {
        Name = $"storage-{index}",
        Role = "storage",
        State = "ready",
        DataDir = "",
        Segments = [new(0, "0/30", "0/20", state, null)],
    };
}
