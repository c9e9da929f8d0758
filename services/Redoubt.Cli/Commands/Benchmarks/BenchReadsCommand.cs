using System.CommandLine;
using Redoubt.Tools.Bench.Costs;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench reads</c>.</summary>
internal static class BenchReadsCommand
{
    /// <summary>More than the memory of a compute and three copies together.</summary>
    private const int UsualMb = 3000;

    public static Command Create()
    {
        var size = new Option<int>("--mb") { Description = "Data size in MB.", DefaultValueFactory = _ => UsualMb };
        return SustainedCommand.Make(
            "reads", "Measure random reads of more data than memory. The baseline is three stock servers. Needs root and sysbench.",
            size.Within(1, DiskOptions.MostMb),
            (side, megabytes, cancellation) => new Sysbench(side, Sysbench.PointSelect, megabytes, cancellation));
    }
}
