using System.Globalization;
using System.Net;
using Redoubt.Control.Environments;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Wal;

namespace Redoubt.Storage;

/// <summary>Configuration of a storage process, checked. See docs/reference/configuration.md.</summary>
public sealed record StorageOptions
{
    public required string Name { get; init; }

    /// <summary>Volume id.</summary>
    public required string Volume { get; init; }

    public required string DataDir { get; init; }

    /// <summary>Which copy this process holds, from 0.</summary>
    public required int Index { get; init; }

    public string Zone { get; init; } = "";

    /// <summary>This process issues the volume's configurations, and keeps their record there; null: the operator or the supervisor does.</summary>
    public string? IssuerFile { get; init; }

    /// <summary>gRPC and raw streams.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>Metrics and status.</summary>
    public required IPEndPoint HttpListen { get; init; }

    public required VolumeShape Shape { get; init; }

    public required PgVersion PgVersion { get; init; }

    /// <summary>Endpoints of all copies in index order; this process's own among them.</summary>
    public required IReadOnlyList<Uri> Segments { get; init; }

    /// <summary>By which the processes of the volume know each other; null: no TLS, and everybody is believed.</summary>
    public TlsIdentity? Tls { get; init; }

    /// <summary>Says which snapshot of another volume this one is made from; null: none, or all of it is here.</summary>
    public string? RestoreFile { get; init; }

    /// <summary>Where the archive is that is written all the time; null: there is none.</summary>
    public ArchiveOptions? Archive { get; init; }

    /// <summary>Without <see cref="Archive"/>: the archive of a kept volume, which is only read, to restore a lost shard.</summary>
    public ArchiveOptions? RepairArchive { get; init; }

    /// <summary>How long after its start the process rehearses a snapshot.</summary>
    public TimeSpan RehearseAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>What waiting goes by, and what dates are of.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Log that is kept after it is applied and stored, for peers that are behind (bytes, per segment).</summary>
    public long LogRetentionBytes { get; init; } = 1L << 30;

    /// <summary>How far back volumes keep page versions and WAL; zero: as far as their writers say.</summary>
    public TimeSpan HistoryWindow { get; init; }

    /// <summary>Size limit of that window, all groups and branches together; 0: a quarter of the volume.</summary>
    public long HistoryMaxBytes { get; init; }

    /// <summary>Bounds that quarter; 0: nothing does. Unlike <see cref="HistoryMaxBytes"/>, it does not count dropped tables.</summary>
    public long HistoryCeilingBytes { get; init; }

    /// <summary>Bytes of one log file.</summary>
    public int LogFileBytes { get; init; } = 16 << 20;

    /// <summary>Of a branch: under load its log files grow up to so many bytes, and it keeps no spares. 0: all have one size.</summary>
    internal int LogFilesGrowTo { get; init; }

    /// <summary>The smallest log file that can be configured: the longest frame fits it, so that no frame needs a file of its own.</summary>
    public const int MinLogFileBytes = 1 << 20;

    /// <summary>What the page stores of a process gather in memory before they write it, all groups together.</summary>
    public const int WriteBufferBytes = 24 << 20;

    /// <summary>Chains of changes longer than this are turned into images.</summary>
    public int CoalesceAfter { get; init; } = 512;

    /// <summary>How long log gathers before it is applied, unless there is much of it or a read waits: changes of a page that come together are one row.</summary>
    public TimeSpan GatherFor { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Block cache of all page stores of the process (bytes). Hot pages take up to half of it.</summary>
    public long BlockCacheBytes { get; init; } = 48L << 20;

    /// <summary>Rate of the background scrub (bytes per second).</summary>
    public long ScrubBytesPerSecond { get; init; } = 4L << 20;

    /// <summary>The process does not become idle before the scrub has read everything once.</summary>
    public bool ScrubsAtStart { get; init; }

    /// <summary>A copy takes itself out when its disk was found to give back other bytes than were written so many times in a day; 0: never.</summary>
    public int QuarantineAfter { get; init; } = 6;

    /// <summary>What is found within it is one time.</summary>
    public TimeSpan QuarantineSpan { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How much of the newest log a start reads; older files have an index (bytes).</summary>
    public long StartReadBytes { get; init; } = 64L << 20;

    /// <summary>Rate at which free space of heap pages is found out in the background (pages per second); 0: only when it is asked for.</summary>
    public int FreeSpacePagesPerSecond { get; init; } = 100;

    /// <summary>From the end of one such round over what has changed to the next: a page that changes all the time is looked at once a round.</summary>
    public TimeSpan FreeSpaceEvery { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long pages are made for one leaf of a free-space map that is asked for: those of a table that changes all the time would take many seconds.</summary>
    public TimeSpan FreeSpacePatience { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Rate of a bulk rebuild (bytes per second); 0: as fast as it goes.</summary>
    public long RebuildBytesPerSecond { get; init; } = 512L << 20;

    /// <summary>Of the files into which a restore copies pages: as large as the store's files of images.</summary>
    public long HydrationFileBytes { get; init; } = 64 << 20;

    /// <summary>Rate at which pages are copied from an archive (bytes per second); 0: as fast as it goes.</summary>
    public long RestoreBytesPerSecond { get; init; }

    /// <summary>Pause between two looks at a peer when nothing is known to be missing.</summary>
    public TimeSpan GossipEvery { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>After so long without a writer, a request or work, background tasks slow down.</summary>
    public TimeSpan IdleAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>From one round of maintenance to the next while the process is idle.</summary>
    public TimeSpan IdleUpkeepEvery { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Memory goes back to the system after a load. Only for a server that has its process to itself.</summary>
    internal bool ReturnsMemory { get; init; }

    /// <summary>So many branches are open at once, their ancestors included.</summary>
    public int MaxOpenBranches { get; init; } = 64;

    /// <summary>A branch stays open for so long after the last request.</summary>
    public TimeSpan BranchLinger { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A closed branch that has a folder is scrubbed and garbage-collected so often.</summary>
    public TimeSpan BranchVisitEvery { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Connections that have said who they are: raw streams and gRPC together.</summary>
    public int MaxConnections { get; init; } = 4096;

    /// <summary>Connections that have not said who they are, of either kind; a new one takes the place of the oldest.</summary>
    public int MaxUnauthenticated { get; init; } = 256;

    /// <summary>A connection says who it is within this time.</summary>
    public TimeSpan HelloTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The port's clock for <see cref="HelloTimeout"/>. A jump of <see cref="Time"/> closes no connection.</summary>
    internal TimeProvider HelloTime { get; init; } = TimeProvider.System;

    /// <summary>A log stream that carries nothing for so long, not even a heartbeat, has lost its writer.</summary>
    public TimeSpan LogSilence { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Fault injection over HTTP.</summary>
    public bool Drills { get; init; }

    public bool JsonLogs { get; init; }

    /// <summary>OTLP collector; null: no traces.</summary>
    public Uri? OtlpEndpoint { get; init; }

    /// <summary>Reads environment variables and <c>--kebab-case</c> flags, which win.</summary>
    /// <exception cref="ConfigurationException">A value is missing or wrong; the message is one sentence for people.</exception>
    public static StorageOptions Read(string[] args, Func<string, string?> environment)
    {
        var s = new Settings(args, environment);
        var volume = VolumeSettings.Read(s);
        return new StorageOptions
        {
            Name = s.Required(Variables.Name),
            Volume = volume.Volume,
            DataDir = Path.GetFullPath(s.Required(Variables.DataDir)),
            Index = s.Number(Variables.Index, 0, volume.Shape.Copies - 1),
            Zone = s.Optional(Variables.Zone) ?? "",
            Listen = s.EndPoint(Variables.Listen),
            HttpListen = s.EndPoint(Variables.HttpListen),
            Shape = volume.Shape,
            PgVersion = volume.PgVersion,
            Segments = [.. volume.Segments.Select(segment => segment.Address)],
            Tls = volume.Tls,
            IssuerFile = s.Optional("REDOUBT_ISSUER_FILE"),
            LogRetentionBytes = (long)s.Number("REDOUBT_LOG_RETENTION_MB", 0, int.MaxValue, 1024) << 20,
            HistoryWindow = TimeSpan.FromMilliseconds(LongNumber(s, Variables.HistoryWindowMs, 3650 * TimeSpan.MillisecondsPerDay)),
            HistoryMaxBytes = LongNumber(s, Variables.HistoryMaxBytes, long.MaxValue),
            HistoryCeilingBytes = LongNumber(s, Variables.HistoryCeilingBytes, long.MaxValue),
            LogFileBytes = s.Number("REDOUBT_LOG_FILE_MB", MinLogFileBytes >> 20, 1024, 16) << 20,
            BlockCacheBytes = (long)s.Number("REDOUBT_PAGE_CACHE_MB", 1, 1 << 20, 48) << 20,
            FreeSpacePagesPerSecond = s.Number("REDOUBT_FREE_SPACE_PAGES_PER_S", 0, 1 << 20, 100),
            ScrubBytesPerSecond = (long)s.Number("REDOUBT_SCRUB_MB_PER_S", 0, 1 << 20, 4) << 20,
            ScrubsAtStart = s.Number(Variables.ScrubAtStart, 0, 1, 0) == 1,
            RebuildBytesPerSecond = (long)s.Number("REDOUBT_REBUILD_MB_PER_S", 0, 1 << 20, 512) << 20,
            QuarantineAfter = s.Number("REDOUBT_QUARANTINE_AFTER", 0, 1000, 6),
            MaxConnections = s.Number("REDOUBT_MAX_CONNECTIONS", 16, 1 << 20, 4096),
            MaxUnauthenticated = s.Number("REDOUBT_MAX_UNAUTHENTICATED", 16, 1 << 16, 256),
            MaxOpenBranches = s.Number("REDOUBT_MAX_OPEN_BRANCHES", 16, 4096, 64),
            RestoreFile = s.Optional(Variables.RestoreFile),
            RepairArchive = s.Optional(Variables.RepairArchive) is { } kept ? new ArchiveOptions(kept, s.Optional(Variables.ArchiveKeyFile)).Validate() : null,
            Archive = s.Optional(Variables.Archive) is { } archive
                ? new ArchiveOptions(archive, s.Optional(Variables.ArchiveKeyFile))
                {
                    BaseBytes = (long)s.Number("REDOUBT_ARCHIVE_BASE_MB", 1, 1 << 20, 256) << 20,
                    AuditEvery = TimeSpan.FromSeconds(s.Number("REDOUBT_ARCHIVE_AUDIT_SECONDS", 1, 1 << 20, 3600)),
                    Retention = TimeSpan.FromHours(s.Number(Variables.ArchiveRetentionHours, 0, 1 << 20, 0)),
                    Identity = Archiving.ArchiveIdentity.Read(s, volume.Segments.Select(segment => segment.Address)),
                }.Validate()
                : null,
            Drills = s.Optional(Variables.Drills) == "1",
            JsonLogs = s.JsonLogs,
            OtlpEndpoint = Uri.TryCreate(s.Optional("OTEL_EXPORTER_OTLP_ENDPOINT"), UriKind.Absolute, out var otlp) ? otlp : null,
        };
    }

    private static long LongNumber(Settings settings, string key, long most) => settings.Optional(key) is not { } text ? 0
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number <= most ? number
        : throw new ConfigurationException($"{key} is '{text}'; use a whole number from 0 to {most}.");
}
