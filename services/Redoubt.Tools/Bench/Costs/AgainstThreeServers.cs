using Redoubt.Tools.Bench.Disks;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>Measures Redoubt as <c>up</c> makes it, and three stock servers. One side is gone before the other starts.</summary>
internal static class AgainstThreeServers
{
    /// <summary>The options of each side. Every server has a disk of its own.</summary>
    /// <param name="options">What the user has asked for.</param>
    /// <param name="memory">Sets <c>shared_buffers</c>; null: the options do.</param>
    public static (BenchOptions Redoubt, BenchOptions Stock) SidesOf(BenchOptions options, MemoryBudget? memory)
    {
        ServerDisks.RequireRoot();
        _ = Programs.Require("ss");
        var redoubt = options with { Disks = options.Disks ?? DiskLimits.None, HasDefaults = true };
        var stock = redoubt.ReusingWalFiles with { Copies = 3 };
        return (WithBuffers(redoubt, memory?.RedoubtBuffersMiB), WithBuffers(stock, memory?.StockBuffersMiB));

        static BenchOptions WithBuffers(BenchOptions side, int? mib) => mib is null ? side : side.With("shared_buffers", $"{mib}MB");
    }

    /// <param name="options">What the user has asked for.</param>
    /// <param name="memory">Of each server; null: any amount.</param>
    /// <param name="measure">Gets a side that is new and empty.</param>
    /// <param name="cancellation">Stops the run.</param>
    public static async Task<(T Ours, T Theirs, string Peer)> MeasureAsync<T>(
        BenchOptions options, MemoryBudget? memory, Func<IBenchSide, Task<T>> measure, CancellationToken cancellation)
    {
        var sides = SidesOf(options, memory);
        var (ours, theirs) = await options.InTurnAsync(
            async () =>
            {
                options.Say("starting Redoubt");
                await using var redoubt = await BenchCluster.StartAsync(sides.Redoubt, cancellation);
                return await WithinMemoryAsync(redoubt);
            },
            async () =>
            {
                await using var stock = await StockCluster.StartAsync(sides.Stock, cancellation);
                await stock.AddStandbysAsync(cancellation);
                return await WithinMemoryAsync(stock);
            });
        return (ours, theirs, sides.Stock.Peer);

        Task<T> WithinMemoryAsync(IBenchSide side) => memory?.WithinAsync(side, () => measure(side)) ?? measure(side);
    }
}
