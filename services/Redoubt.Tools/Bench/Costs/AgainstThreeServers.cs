using Redoubt.Tools.Bench.Disks;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>Measures Redoubt as <c>up</c> makes it, and three stock servers. One side is gone before the other starts.</summary>
internal static class AgainstThreeServers
{
    public static async Task<(T Ours, T Theirs, string Peer)> MeasureAsync<T>(
        BenchOptions options, Func<IBenchSide, Task<T>> measure, CancellationToken cancellation)
    {
        ServerDisks.RequireRoot();
        _ = (Programs.Require("sysbench"), Programs.Require("ss"));
        options = options with { Disks = options.Disks ?? DiskLimits.None, HasDefaults = true };

        // A server that has run for a while reuses WAL files. A new one would write each twice, first with zeros.
        var three = options.With("wal_init_zero", "off") with { Copies = 3 };
        var (ours, theirs) = await options.InTurnAsync(
            async () =>
            {
                options.Say("starting Redoubt");
                await using var redoubt = await BenchCluster.StartAsync(options, cancellation);
                return await measure(redoubt);
            },
            async () =>
            {
                await using var stock = await StockCluster.StartAsync(three, cancellation);
                await stock.AddStandbysAsync(cancellation);
                return await measure(stock);
            });
        return (ours, theirs, three.Peer);
    }
}
