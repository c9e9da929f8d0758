using System.CommandLine;
using Redoubt.Tools.Bench;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt bench redo</c>: redo beside PostgreSQL's own recovery of the same log.</summary>
internal static class BenchRedoCommand
{
    public static Command Create()
    {
        var postgres = new Option<int>("--postgres") { Description = "PostgreSQL major version of both sides: 17, 18 or 19.", DefaultValueFactory = _ => 17 };
        var rounds = new Option<int>("--rounds") { Description = "Size of the WAL, in rounds of 200 transactions with ten changes each.", DefaultValueFactory = _ => 1000 };
        var output = ClusterOptions.Output();
        var command = new Command("redo", "Measure WAL decoding and redo, against stock recovery.\n\nExample: ./redoubt bench redo -o json") { postgres.Within(17, 18), rounds.Within(1, 1_000_000), output };
        command.SetAction(async (parsed, cancellation) =>
        {
            bool json = parsed.GetValue(output) == "json";
            (await BenchRounds.RunAsync(1, _ => RedoReport.RunAsync(parsed.GetValue(postgres), parsed.GetValue(rounds), line => (json ? Console.Error : Console.Out).WriteLine(line), cancellation))).Print(json);
            return 0;
        });
        return command;
    }
}
