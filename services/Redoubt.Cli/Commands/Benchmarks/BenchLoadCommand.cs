using System.CommandLine;
using Redoubt.Control.Postgres;
using Redoubt.Tools.Bench;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench load</c>.</summary>
internal static class BenchLoadCommand
{
    public static Command Create()
    {
        var mib = new Option<int>("--mb") { Description = "Data size in MiB.", DefaultValueFactory = _ => 2048 };
        var against = new Option<string?>("--against-wal-compression")
        {
            Description = "Also compare Redoubt with itself under this wal_compression.",
        };
        against.AcceptOnlyFromAmong(WalCompression.Off, WalCompression.Pglz, WalCompression.Lz4, WalCompression.Zstd);
        var (disks, memory) = (new DiskOptions(), new MemoryOption());
        return BenchCommand.Make(
            "load",
            "Measure COPY, CREATE INDEX, a bulk UPDATE, memory and concurrent read latency, against stock with as many copies. "
                + "On limited disks, stock has three servers.",
            "load --mb 2048", [mib.Within(1, BenchCommand.MostMiB), against, .. disks.All, memory.Option], disks.Around(RunAsync),
            BenchCommand.Rounds(3), ZoneDelayOption.Create());

        Task<BenchReport> RunAsync(BenchOptions options, ParseResult parsed, CancellationToken cancellation)
        {
            var budget = options.Disks is null ? null : memory.Read(parsed);
            parsed.WarnNoEffect("without limited disks", budget is null ? [memory.Option] : []);
            return LoadBench.RunAsync(options with { MiB = [parsed.GetValue(mib)] }, budget, parsed.GetValue(against), cancellation);
        }
    }
}
