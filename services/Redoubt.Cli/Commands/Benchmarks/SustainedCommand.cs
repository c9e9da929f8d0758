using System.CommandLine;
using Redoubt.Tools.Bench.Costs;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary>A benchmark that runs one workload against three stock servers, with equal memory and disks.</summary>
internal static class SustainedCommand
{
    /// <summary>Makes the workload of a side from the size option's value and the side's connection string.</summary>
    public delegate IWorkload Workload(string connectionString, int size, CancellationToken cancellation);

    public static Command Make(string name, string does, Option<int> size, Workload workload)
    {
        var (seconds, disks, memory) = (BenchCommand.Seconds(SustainedBench.UsualSeconds), new DiskOptions(), new MemoryOption());
        var clients = NumbersOption.Create("--clients", "Client counts to measure.", BenchCommand.MostClients, SustainedBench.UsualClients);
        return BenchCommand.Make(
            name, does, $"{name} --copies 3 --disk-iops 375", [seconds, size, clients, .. disks.All, memory.Option],
            disks.Around((options, parsed, cancellation) => new SustainedBench(
                options with { Seconds = parsed.GetValue(seconds), Clients = [.. parsed.GetValue(clients)!.Values.Distinct()] },
                memory.Read(parsed), side => workload(side, parsed.GetValue(size), cancellation), cancellation).RunAsync(name)),
            BenchCommand.Rounds(1));
    }
}
