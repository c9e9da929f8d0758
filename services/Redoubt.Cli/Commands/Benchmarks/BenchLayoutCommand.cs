using System.CommandLine;
using Redoubt.Tools.Bench.Layouts;
using static Redoubt.Tools.Bench.Layouts.LayoutBenchOptions;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench layout</c>: three copies of each page against six.</summary>
internal static class BenchLayoutCommand
{
    public static Command Create()
    {
        var (seconds, scale) = (BenchCommand.Seconds(12), BenchCommand.Scale(20));
        var rounds = BenchCommand.Rounds(3, "Number of turns of each side for each row. Those of the part commit share --seconds.");
        var mib = new Option<int>("--mb") { Description = "MiB that each turn loads.", DefaultValueFactory = _ => 256 };
        var disk = new Option<int>("--disk-mb") { Description = "MiB of each disk that is filled.", DefaultValueFactory = _ => 1024 };
        var shards = NumbersOption.Create("--page-shards", "Numbers of shards to measure with three page copies: 2, 1 or 1,2.", 2, 2);
        var part = new Option<string[]>("--part")
        {
            Description = "Run one part, or several if repeated. load: COPY and the page bytes after it; rebuild: a wiped copy; "
                + "update: a bulk UPDATE; commit: pgbench with 16 clients; capacity: the data that fits on equal disks, which needs root.",
        };
        part.AcceptOnlyFromAmong(AllParts);
        const string Does = "Measure disk space, capacity, commits, loads and a rebuild with three copies of each page, against six.";
        Option[] all = [mib.Within(1, BenchCommand.MostMiB), disk.Within(400, BenchCommand.MostMiB), seconds, scale, rounds];
        const string Example = "layout --part load --page-shards 1,2";
        return BenchCommand.Make("layout", Does, Example, [.. all, shards, part], (options, parsed, cancel) =>
        {
            string[] parts = parsed.GetValue(part) is { Length: > 0 } given ? [.. given.Distinct()] : AllParts;
            var used = parts.SelectMany<string, Option>(name => name switch
            {
                Commit => [seconds, scale, rounds],
                Capacity => [disk],
                _ => [mib, rounds],
            });
            parsed.WarnNoEffect($"with --part {string.Join(" and ", parts)}", [.. all.Except(used)]);
            int[] counts = [.. parsed.GetValue(shards)!.Values.Distinct()];
            options = options with { Seconds = parsed.GetValue(seconds), Scale = parsed.GetValue(scale), MiB = [parsed.GetValue(mib)] };
            return new LayoutBench(options, new(parts, counts, parsed.GetValue(rounds), parsed.GetValue(disk)), cancel).RunAsync();
        }, hasOwnLayouts: true);
    }
}
