using System.CommandLine;
using Redoubt.Tools.Bench.Costs;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench cost</c>.</summary>
internal static class BenchCostCommand
{
    public static Command Create()
    {
        var seconds = BenchCommand.Seconds(240);
        var size = new Option<int>("--mb") { Description = "Data size in MB.", DefaultValueFactory = _ => 535 }
            .Within(1, DiskOptions.MostMb);
        var rate = new Option<int>("--rate") { Description = "Transactions per second.", DefaultValueFactory = _ => 80 }.Within(1, 100_000);
        return BenchCommand.Make(
            "cost",
            "Measure CPU, memory, writes and traffic against three servers. Needs root and sysbench.",
            "cost --copies 3", [seconds, size, rate],
            (options, parsed, cancellation) => new CostBench(
                options with { Seconds = parsed.GetValue(seconds) }, parsed.GetValue(size), parsed.GetValue(rate), cancellation).RunAsync(),
            BenchCommand.Rounds(1));
    }
}
