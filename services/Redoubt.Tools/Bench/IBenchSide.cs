using Redoubt.Tools.Bench.Disks;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench;

/// <summary>Redoubt or its comparator, as a benchmark sees them.</summary>
internal interface IBenchSide
{
    /// <summary>What a message calls it.</summary>
    string Name => this is StockCluster ? "stock PostgreSQL" : "Redoubt";

    /// <summary>Npgsql's, to the primary, over TCP.</summary>
    string ConnectionString { get; }

    /// <summary>Its servers' own disks.</summary>
    ServerDisks Disks { get; }

    /// <summary>All its processes, as they are now, the primary first.</summary>
    Task<IReadOnlyList<ProcessRoot>> ProcessesAsync();

    /// <summary>Its counters now.</summary>
    Task<SideCounters> CountersAsync(CancellationToken cancellation);

    /// <summary>Waits until all copies have applied the WAL that is written.</summary>
    Task CatchUpAsync(CancellationToken cancellation);

    /// <summary>Makes a checkpoint, and waits until all copies have applied what was written and the disks have it.</summary>
    Task SettleAsync(CancellationToken cancellation);
}
