using System.CommandLine;
using Redoubt.Tools.Bench.Imports;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench import</c>.</summary>
internal static class BenchImportCommand
{
    public static Command Create()
    {
        var scale = BenchCommand.Scale(50);
        var rate = new Option<int>("--rate") { Description = "Transactions per second on the source.", DefaultValueFactory = _ => 200 };
        const string Does = "Measure the copy and the cutover of an import under pgbench, against pg_dump | pg_restore.";
        return BenchCommand.Make("import", Does, "import --scale 50", [scale, rate.Within(1, 100_000)], (options, parsed, cancel) =>
            new ImportBench(options with { Scale = parsed.GetValue(scale) }, parsed.GetValue(rate), cancel).RunAsync(),
            BenchCommand.Rounds(1));
    }
}
