using System.CommandLine;
using Redoubt.Tools.Bench.Upgrades;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench upgrade</c>.</summary>
internal static class BenchUpgradeCommand
{
    public static Command Create()
    {
        var sizes = NumbersOption.Create("--mib", "Database sizes to measure, in MiB.", BenchCommand.MostMiB, 100, 5120);
        const string Does = "Measure the pause of an upgrade from --postgres to the next major version, against pg_upgrade --link.";
        return BenchCommand.Make("upgrade", Does, "upgrade --mib 100,5120", [sizes], (options, parsed, cancel) =>
            new UpgradeBench(options with { MiB = parsed.GetValue(sizes)!.Values }, cancel).RunAsync(),
            BenchCommand.Rounds(1));
    }
}
