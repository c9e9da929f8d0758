using System.CommandLine;
using Redoubt.Tools.Bench.Archiving;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench regions</c>.</summary>
internal static class BenchRegionsCommand
{
    public static Command Create()
    {
        var trips = new Option<int>("--round-trips") { Description = "Switchovers there and back.", DefaultValueFactory = _ => 10 }
            .Within(1, 100);
        var latency = new Option<int>("--store-ms") { Description = "Delay of each request to the store.", DefaultValueFactory = _ => 50 }
            .Within(0, 1000);
        return BenchCommand.Make(
            "regions", "Measure the pause of writes when two peer clusters switch roles.", "regions --copies 3", [trips, latency],
            (options, parsed, cancellation) => new RegionsBench(options, cancellation)
                .RunAsync(parsed.GetValue(trips), TimeSpan.FromMilliseconds(parsed.GetValue(latency))));
    }
}
