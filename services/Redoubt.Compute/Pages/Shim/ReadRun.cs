using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages.Shim;

/// <summary>Detects ascending misses of one process, because PostgreSQL does not announce a sequential read.</summary>
internal sealed class ReadRun
{
    /// <summary>The most pages between two misses of a run. Those pages are in PostgreSQL's buffers, or local.</summary>
    private const uint Gap = 2 * PageMap.ChunkPages;

    private PageKey _next;
    private int _length;

    /// <summary>Records a miss, and returns the number of pages that its run has missed so far.</summary>
    public int Follow(in PageKey first, int count)
    {
        int before = first.Fork == Fork.Main && first.Rel == _next.Rel && first.Block - _next.Block < Gap ? _length : 0;
        _next = first with { Block = first.Block + (uint)count };
        _length = before + count;
        return _length;
    }
}
