using System.CommandLine;
using Redoubt.Local;
using Redoubt.Tools.Bench.Pools;

namespace Redoubt.Cli.Commands.Benchmarks;

/// <summary><c>./redoubt bench storage-pool</c>.</summary>
internal static class BenchStoragePoolCommand
{
    public static Command Create()
    {
        var databases = new Option<int>("--databases") { Description = "Number of databases that sleep.", DefaultValueFactory = _ => 100 }
            .Within(1, 300);
        var seconds = BenchCommand.Seconds(15);
        const string Does = "Measure sleeping databases in a pool against stock servers, and wakes and commits against dedicated storage.";
        return BenchCommand.Make(
            "storage-pool", Does, "storage-pool --databases 20", [databases, seconds],
            (options, parsed, cancellation) => options.WithoutTls
                ? throw new CliException("A storage pool needs TLS; leave --tls off out.", CliException.WrongUsage)
                : new StoragePoolBench(options with { Copies = StoragePoolBench.Copies, Seconds = parsed.GetValue(seconds) }, cancellation)
                    .RunAsync(parsed.GetValue(databases)),
            hasOwnLayouts: true);
    }
}
