using System.CommandLine;
using Redoubt.Tools.Bench;
using Redoubt.Tools.Bench.Failover;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench failover</c>: from a fault to the next commit, on a real Kubernetes.</summary>
internal static class BenchFailoverCommand
{
    public static Command Create()
    {
        var part = new Option<string?>("--part")
        {
            Description = "Only one fault. switchover: a planned one; pod: the primary's pod is deleted; cut: its node is cut off; "
                + "power: its node is powered off; operator: the same, with the leading operator on that node.",
        };
        part.AcceptOnlyFromAmong([.. FailoverSample.Parts]);
        var rounds = new Option<int>("--rounds") { Description = "How often each fault is measured.", DefaultValueFactory = _ => 2 };
        var output = ClusterOptions.Output();
        const string Does = "Time from a fault to the next commit, on a three-node Kubernetes that it starts on this machine. "
            + "The baseline is the time that Kubernetes itself takes to react. Needs root.";
        var command = new Command("failover", $"{Does}\n\nExample: ./redoubt bench failover --part cut --rounds 5")
        {
            part, rounds.Within(1, 100), output,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            bool json = parsed.GetValue(output) == "json";
            var parts = parsed.GetValue(part) is { } one ? [one] : FailoverSample.Parts;
            var progress = json ? Console.Error : Console.Out;
            (await BenchRounds.RunAsync(1, _ => FailoverBench.RunAsync(parts, parsed.GetValue(rounds), progress.WriteLine, cancellation)))
                .Print(json);
            return 0;
        });
        return command;
    }
}
