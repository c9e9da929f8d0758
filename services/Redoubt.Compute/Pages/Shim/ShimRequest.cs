using Redoubt.Wal;

namespace Redoubt.Compute.Pages.Shim;

/// <summary>A page request of a PostgreSQL process to the agent.</summary>
/// <param name="IsPrefetch">It only announces the pages, and waits for no reply.</param>
/// <param name="First">The first page. Of a file that storage does not know, only its block counts.</param>
/// <param name="Count">Consecutive pages; 0 if the request names no valid number.</param>
/// <param name="OtherPath">The path of a file that storage does not know, such as a temporary one.</param>
/// <param name="ReceivedAt">A <see cref="System.Diagnostics.Stopwatch"/> timestamp.</param>
internal readonly record struct ShimRequest(
    ShimConnection Connection, bool IsPrefetch, PageKey First, int Count, string? OtherPath, long ReceivedAt)
{
    /// <summary>Storage has the pages from this LSN on.</summary>
    public ulong AtLeast { get; init; }

    /// <summary>It wants no pages, but asks from which LSN on storage has the file.</summary>
    public bool IsQuestion { get; init; }
}
