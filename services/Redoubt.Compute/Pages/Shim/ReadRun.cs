using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages.Shim;

/// <summary>Finds ascending misses of one process: PostgreSQL does not announce a sequential read.</summary>
internal sealed class ReadRun
{
    /// <summary>So many pages may lie between two that are asked for: they are in PostgreSQL's buffers, or local.</summary>
    private const uint Gap = 2 * PageMap.ChunkPages;

    private PageKey _next;
    private int _length;

    /// <summary>Takes note of a read.</summary>
    /// <returns>Pages that it and those before it in the same run have missed.</returns>
    public int Follow(in PageKey first, int count)
    {
        int before = first.Fork == Fork.Main && first.Rel == _next.Rel && first.Block - _next.Block < Gap ? _length : 0;
        (_next, _length) = (first with { Block = first.Block + (uint)count }, before + count);
        return _length;
    }
}
