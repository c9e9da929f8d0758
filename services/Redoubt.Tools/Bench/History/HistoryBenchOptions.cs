namespace Redoubt.Tools.Bench.History;

/// <summary>The sizes of <c>bench history</c>, besides those of the databases.</summary>
/// <param name="Parts">Those of <see cref="HistoryBench.Parts"/> that run.</param>
/// <param name="Rows">Of the transaction that is undone.</param>
/// <param name="TableMiB">Of the table that is dropped.</param>
/// <param name="WalMiB">WAL in the window that is listed and branched.</param>
/// <param name="FillSeconds">How long pgbench fills the window before rates are measured.</param>
internal sealed record HistoryBenchOptions(IReadOnlyList<string> Parts, int Rows, int TableMiB, int WalMiB, int FillSeconds)
{
    /// <summary>The size limit at which a window of the default length is measured; null: a short window, which is full by age.</summary>
    public int? WindowMiB { get; init; }

    /// <summary>How often the commits of each side are measured.</summary>
    public int Turns { get; init; } = HistoryBench.Runs;
}
