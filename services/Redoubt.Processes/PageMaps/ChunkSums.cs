using System.Runtime.CompilerServices;

namespace Redoubt.Processes.PageMaps;

/// <summary>The <see cref="PageSum"/> of each page of a chunk.</summary>
[InlineArray(PageMap.ChunkPages)]
public struct ChunkSums
{
    private uint _first;
}
