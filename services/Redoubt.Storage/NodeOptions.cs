using System.Net;
using Redoubt.Control.Environments;
using Redoubt.Processes;

namespace Redoubt.Storage;

/// <summary>The settings of a storage node: disk, ports, caches and rates. None of them depends on a volume.</summary>
public record NodeOptions
{
    public required string Name { get; init; }

    public required string DataDir { get; init; }

    public string Zone { get; init; } = "";

    /// <summary>The address of the port for gRPC and raw streams.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>The address of the HTTP port for metrics and status.</summary>
    public required IPEndPoint HttpListen { get; init; }

    /// <summary>How long after its start the process makes a trial snapshot, so that the first real one is fast.</summary>
    public TimeSpan RehearseAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The clock of all timers and timestamps.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>How many bytes of applied and flushed WAL each segment keeps for peers that are behind.</summary>
    public long LogRetentionBytes { get; init; } = 1L << 30;

    public int LogFileBytes { get; init; } = 16 << 20;

    /// <summary>The smallest log file that can be configured. The longest frame fits it.</summary>
    public const int MinLogFileBytes = 1 << 20;

    /// <summary>The write buffers of a root's page stores, all groups together.</summary>
    public const int WriteBufferBytes = 24 << 20;

    /// <summary>Chains of changes longer than this are turned into images.</summary>
    public int CoalesceAfter { get; init; } = 512;

    /// <summary>How long WAL gathers before it is applied, unless a read waits. A page's changes in one batch are one row.</summary>
    public TimeSpan GatherFor { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Block cache of all page stores of the process (bytes). Hot pages take up to half of it.</summary>
    public long BlockCacheBytes { get; init; } = (long)PageCacheSize.LeastMib << 20;

    /// <summary>Rate of the background scrub (bytes per second).</summary>
    public long ScrubBytesPerSecond { get; init; } = 4L << 20;

    /// <summary>If true, the process does not become idle before the scrub has read everything once.</summary>
    public bool ScrubsAtStart { get; init; }

    /// <summary>A copy is quarantined after this many incidents of corruption in a day; 0 turns that off.</summary>
    public int QuarantineAfter { get; init; } = 6;

    /// <summary>All corruption that is found within this time is one incident.</summary>
    public TimeSpan QuarantineSpan { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How many bytes of the newest WAL a start reads. Older log files are known from their indexes.</summary>
    public long StartReadBytes { get; init; } = 64L << 20;

    /// <summary>Rate at which the free space of heap pages is computed in the background; 0: only on request.</summary>
    public int FreeSpacePagesPerSecond { get; init; } = 100;

    /// <summary>The pause between two rounds of computing free space. A page that keeps changing is read once a round.</summary>
    public TimeSpan FreeSpaceEvery { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Limits the redo for one requested leaf of a free space map, which can take many seconds in a busy table.</summary>
    public TimeSpan FreeSpacePatience { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Rate of a bulk rebuild (bytes per second); 0: as fast as it goes.</summary>
    public long RebuildBytesPerSecond { get; init; } = 512L << 20;

    /// <summary>The size of the files into which a restore copies pages, equal to that of the store's image files.</summary>
    public long HydrationFileBytes { get; init; } = 64 << 20;

    /// <summary>Rate at which pages are copied from an archive (bytes per second); 0: as fast as it goes.</summary>
    public long RestoreBytesPerSecond { get; init; }

    /// <summary>The pause between two polls of a peer when nothing is known to be missing.</summary>
    public TimeSpan GossipEvery { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>After so long without a writer, a request or work, background tasks slow down.</summary>
    public TimeSpan IdleAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The pause between two rounds of maintenance while the process is idle.</summary>
    public TimeSpan IdleUpkeepEvery { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The node has many tenants: unused ones park (docs/decisions/0280), and none may occupy all applying threads.</summary>
    internal bool IsShared { get; init; }

    /// <summary>The longest pause of a parked tenant's scrub.</summary>
    internal TimeSpan ParkedScrubEvery { get; init; } = TimeSpan.FromHours(1);

    /// <summary>If true, memory is returned to the system after a load. Set it only for a server that has its process to itself.</summary>
    internal bool ReturnsMemory { get; init; }

    /// <summary>The most branches of one tenant that are open at once, including ancestors that are open for their children.</summary>
    public int MaxOpenBranches { get; init; } = 64;

    /// <summary>How long a branch stays open after its last request.</summary>
    public TimeSpan BranchLinger { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How often a closed branch that has a folder is opened for a scrub and a garbage collection.</summary>
    public TimeSpan BranchVisitEvery { get; init; } = TimeSpan.FromDays(1);

    /// <summary>The most authenticated connections, raw streams and gRPC together.</summary>
    public int MaxConnections { get; init; } = 4096;

    /// <summary>The most connections that have not authenticated yet. A new one replaces the oldest.</summary>
    public int MaxUnauthenticated { get; init; } = 256;

    /// <summary>A connection must authenticate within this time.</summary>
    public TimeSpan HelloTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The port's clock for <see cref="HelloTimeout"/>. A jump of <see cref="Time"/> closes no connection.</summary>
    internal TimeProvider HelloTime { get; init; } = TimeProvider.System;

    /// <summary>A log stream that carries nothing for so long, not even a heartbeat, has lost its writer.</summary>
    public TimeSpan LogSilence { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Enables fault injection (drills) over HTTP.</summary>
    public bool Drills { get; init; }

    /// <summary>The file with the bearer token that a drill request must carry; null if none is needed.</summary>
    public string? DrillTokenFile { get; init; }

    public bool JsonLogs { get; init; }

    /// <summary>OTLP collector; null: no traces.</summary>
    public Uri? OtlpEndpoint { get; init; }

    /// <summary>Page stores count hits of the block cache. RocksDB's statistics take half a MiB or more for each store.</summary>
    internal bool CountsCacheHits { get; init; }

    /// <summary>The number of root segments under load for which the disk's reserve and the limits on open files are sized.</summary>
    internal int ActiveSegments { get; init; } = 1;

    private protected static T WithSettings<T>(Settings s, T options)
        where T : NodeOptions
    {
        return options with
        {
            Zone = s.Optional(Variables.Zone) ?? "",
            LogRetentionBytes = (long)s.Number("REDOUBT_LOG_RETENTION_MB", 0, int.MaxValue, 1024) << 20,
            LogFileBytes = s.Number("REDOUBT_LOG_FILE_MB", MinLogFileBytes >> 20, 1024, 16) << 20,
            BlockCacheBytes = (long)s.Number("REDOUBT_PAGE_CACHE_MB", 1, PageCacheSize.MostMib, PageCacheSize.DefaultMib()) << 20,
            RestoreBytesPerSecond = (long)s.Number("REDOUBT_RESTORE_MB_PER_S", 0, 1 << 20, 0) << 20,
            FreeSpacePagesPerSecond = s.Number("REDOUBT_FREE_SPACE_PAGES_PER_S", 0, 1 << 20, 100),
            ScrubBytesPerSecond = (long)s.Number("REDOUBT_SCRUB_MB_PER_S", 0, 1 << 20, 4) << 20,
            ScrubsAtStart = s.Number(Variables.ScrubAtStart, 0, 1, 0) == 1,
            RebuildBytesPerSecond = (long)s.Number("REDOUBT_REBUILD_MB_PER_S", 0, 1 << 20, 512) << 20,
            QuarantineAfter = s.Number("REDOUBT_QUARANTINE_AFTER", 0, 1000, 6),
            MaxConnections = s.Number("REDOUBT_MAX_CONNECTIONS", 16, 1 << 20, 4096),
            MaxUnauthenticated = s.Number("REDOUBT_MAX_UNAUTHENTICATED", 16, 1 << 16, 256),
            MaxOpenBranches = s.Number("REDOUBT_MAX_OPEN_BRANCHES", 16, 4096, 64),
            Drills = s.Optional(Variables.Drills) == "1",
            DrillTokenFile = s.Optional(Variables.DrillTokenFile),
            JsonLogs = s.JsonLogs,
            OtlpEndpoint = Uri.TryCreate(s.Optional("OTEL_EXPORTER_OTLP_ENDPOINT"), UriKind.Absolute, out var otlp) ? otlp : null,
        };
    }
}
