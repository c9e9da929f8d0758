namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>A way to get a compute that has nothing but what storage has.</summary>
internal enum Fault
{
    /// <summary>The compute is killed, and its disk is deleted.</summary>
    Wipe,

    /// <summary>The same, just after a checkpoint.</summary>
    WipeAfterCheckpoint,

    /// <summary>The cluster stops cleanly, and the compute's disk is deleted.</summary>
    WipeAfterStop,

    /// <summary>The run continues on a new branch.</summary>
    Branch,
}
