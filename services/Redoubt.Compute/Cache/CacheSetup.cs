using Redoubt.Processes;
using Redoubt.Processes.PageMaps;

namespace Redoubt.Compute.Cache;

/// <summary>What is prepared for a <see cref="LocalCache"/> before PostgreSQL starts.</summary>
/// <param name="CachePage">Path of the <see cref="Cache.CachePage"/>.</param>
/// <param name="Locks">Path of the <see cref="FileLocks"/>.</param>
/// <param name="Map">It outlives the cache.</param>
/// <param name="Budget">What the data directory may take of the disk.</param>
/// <param name="IsDecoded">Logical decoders get their WAL from the agent.</param>
internal sealed record CacheSetup(string CachePage, string Locks, PageMap Map, DiskBudget Budget, bool IsDecoded, OsAccount Owner)
{
    /// <summary>Measures the bytes of memory that the kernel can use for files.</summary>
    public required Func<long> FileCache { get; init; }

    /// <summary>Bytes of memory that the map may take for cached chunks.</summary>
    public required long MapBytes { get; init; }

    /// <summary>The files are as a sleep has left them.</summary>
    public bool IsWake { get; init; }
}
