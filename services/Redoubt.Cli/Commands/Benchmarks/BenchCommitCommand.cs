using System.CommandLine;
using Redoubt.Local;
using Redoubt.Tools.Bench;
using Redoubt.Tools.Bench.Costs;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench commit</c>.</summary>
internal static class BenchCommitCommand
{
    public static Command Create()
    {
        var (seconds, scale, disks) = (BenchCommand.Seconds(12), BenchCommand.Scale(20), new DiskOptions());
        var memory = new MemoryOption();
        var rounds = BenchCommand.Rounds(3, "Number of turns of each side for each row. They share --seconds.");
        var clients = NumbersOption.Create("--clients", "Client counts to measure.", BenchCommand.MostClients, 1, 4, 16, 64);
        var rate = new Option<int>("--rate") { Description = "Inserts per second in the latency rows.", DefaultValueFactory = _ => 500 };
        var size = new Option<int>("--mb") { Description = "Data size in MB, in the part sustained.", DefaultValueFactory = _ => 1000 };
        string[] usual = [CommitBench.Steady, CommitBench.Inserts, CommitBench.Checkpoint];
        var part = new Option<string[]>("--part")
        {
            Description = "Run one part, or several if repeated. steady: pgbench while stock writes no full-page images; "
                + "inserts: single-row inserts and their latency; checkpoint: pgbench right after a checkpoint; "
                + "sustained, which runs alone and is the default with limited disks: sysbench on more data than memory, "
                + $"against three stock servers (default: {SustainedBench.UsualClients} clients for {SustainedBench.UsualSeconds} s).",
        };
        part.AcceptOnlyFromAmong([.. usual, SustainedBench.Part]);
        return BenchCommand.Make(
            "commit", "Measure commit throughput, latency and CPU time, against a stock primary with as many durable copies.",
            "commit --zone-delay 1ms",
            [
                seconds, scale, clients, rate.Within(1, 100_000), size.Within(1, DiskOptions.MostMb), part, rounds, .. disks.All,
                memory.Option,
            ],
            disks.Around(RunAsync), zoneDelay: ZoneDelayOption.Create());

        Task<BenchReport> RunAsync(BenchOptions options, ParseResult parsed, CancellationToken cancellation)
        {
            string[] parts = parsed.GetValue(part) is [_, ..] given ? given : options.Disks is null ? usual : [SustainedBench.Part];
            parsed.WarnNoEffect("without --part inserts", parts.Contains(CommitBench.Inserts) ? [] : [rate]);
            int[] counts = [.. parsed.GetValue(clients)!.Values.Distinct()];
            options = options with { Seconds = parsed.GetValue(seconds), Scale = parsed.GetValue(scale), Clients = counts };
            if (!parts.Contains(SustainedBench.Part))
            {
                parsed.WarnNoEffect("without --part sustained", size, memory.Option);
                return CommitBench.RunAsync(options, parsed.GetValue(rounds), parts, parsed.GetValue(rate), cancellation);
            }

            // Traffic through the zones' relay would not be counted.
            if (parts.Length > 1 || options.Zones is not null)
            {
                throw new CliException("The part sustained runs without other parts, and without --zone-delay.", CliException.WrongUsage);
            }

            parsed.WarnNoEffect("in the part sustained", scale, rounds);
            options = options with
            {
                Seconds = parsed.IsGiven(seconds) ? options.Seconds : SustainedBench.UsualSeconds,
                Clients = parsed.IsGiven(clients) ? counts : [SustainedBench.UsualClients],
            };
            return new SustainedBench(
                options, memory.Read(parsed), side => new Sysbench(side, Sysbench.WriteOnly, parsed.GetValue(size), cancellation),
                cancellation).RunAsync("commit");
        }
    }
}
