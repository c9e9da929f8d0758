using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Pages.Garbage;

/// <param name="Range">What it covered. It ends early when the limit of rows was reached.</param>
/// <param name="RemovedBytes">About their size, uncompressed.</param>
/// <param name="Prospects">Covers the rows that stay.</param>
internal readonly record struct Pruned(RowRange Range, bool IsPartial, long Seen, long Removed, long RemovedBytes, Prospects Prospects)
{
    public double Yield => (double)Removed / Math.Max(1, Seen);
}
