using System.CommandLine;
using Redoubt.Tools.Bench.Sampling;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench sampling</c>.</summary>
internal static class BenchSamplingCommand
{
    public static Command Create()
    {
        var seconds = BenchCommand.Seconds(120);
        const string Does = "Measure the CPU time of the load history at 100 active sessions against none, and the size of a week.";
        return BenchCommand.Make("sampling", Does, "sampling --seconds 60", [seconds], (options, parsed, cancellation) =>
            SamplingBench.RunAsync(options with { Seconds = parsed.GetValue(seconds) }, cancellation));
    }
}
