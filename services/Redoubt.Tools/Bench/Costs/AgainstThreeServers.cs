using Redoubt.Tools.Bench.Disks;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>Measures Redoubt as <c>up</c> makes it, and three stock servers. One side is gone before the other starts.</summary>
internal sealed class AgainstThreeServers(BenchRun run) : Measurement(run)
{
    /// <summary>The options of the two sides. Every server has a disk of its own.</summary>
    /// <remarks>A memory budget overrides the <c>shared_buffers</c> of the options.</remarks>
    public static (BenchOptions Redoubt, BenchOptions Stock) SidesOf(BenchOptions options, MemoryBudget? memory)
    {
        ServerDisks.RequireRoot();
        _ = Programs.Require("ss");
        var redoubt = options with { Disks = options.Disks ?? DiskLimits.None, HasDefaults = true };
        var stock = redoubt.ReusingWalFiles with { Copies = 3 };
        return (WithBuffers(redoubt, memory?.RedoubtBuffersMiB), WithBuffers(stock, memory?.StockBuffersMiB));

        static BenchOptions WithBuffers(BenchOptions side, int? mib) => mib is null ? side : side.With("shared_buffers", $"{mib}MB");
    }

    /// <param name="memory">The memory of each server; null: unlimited.</param>
    /// <param name="measure">Called once for each side, which is new and empty.</param>
    public async Task<(T Ours, T Theirs, string Peer)> MeasureAsync<T>(MemoryBudget? memory, Func<IBenchSide, Task<T>> measure)
    {
        var sides = SidesOf(Options, memory);
        var (ours, theirs) = await Run.InTurnAsync(
            async () =>
            {
                Say("starting Redoubt");
                await using var redoubt = await StartRedoubtAsync(sides.Redoubt);
                return await WithinMemoryAsync(redoubt);
            },
            async () =>
            {
                await using var stock = await StartStockAsync(sides.Stock);
                await stock.AddStandbysAsync(Cancellation);
                return await WithinMemoryAsync(stock);
            });
        return (ours, theirs, sides.Stock.Peer);

        Task<T> WithinMemoryAsync(IBenchSide side) => memory?.WithinAsync(side, () => measure(side)) ?? measure(side);
    }
}
