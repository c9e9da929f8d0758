using Redoubt.Control.Resources;
using Redoubt.Local.Clusters;
using Redoubt.Tools.Bench.Disks;
using Redoubt.Tools.Bench.Zones;

namespace Redoubt.Tools.Bench;

/// <summary>How the sides of a benchmark are made and measured.</summary>
/// <param name="Postgres">Major version, of both sides.</param>
/// <param name="Copies">Redoubt's; the comparator has as many.</param>
/// <param name="Groups">Redoubt's.</param>
/// <param name="Say">Gets a line for every step.</param>
internal sealed record BenchOptions(int Postgres, int Copies, int Groups, Action<string> Say)
{
    /// <summary>Redoubt's processes speak without TLS, and so do stock's standbys.</summary>
    public bool WithoutTls { get; init; }

    /// <summary>Redoubt's copies that hold each page; null: all.</summary>
    public int? PageCopies { get; init; }

    /// <summary>Shards into which Redoubt divides its pages.</summary>
    public int PageShards { get; init; } = 1;

    /// <summary>Folder of the pool that has Redoubt's copies; null: they are dedicated.</summary>
    public string? StoragePool { get; init; }

    /// <summary>The URL to which two peers archive; null: clusters have no peer.</summary>
    public string? SharedArchive { get; init; }

    /// <summary>Redoubt's history window; null: none.</summary>
    public HistorySpec? History { get; init; }

    /// <summary>Redoubt's load history; null: the default.</summary>
    public string? LoadHistory { get; init; }

    /// <summary>Redoubt's <c>spec.settings</c>; null: none.</summary>
    public IReadOnlyDictionary<string, int>? Tuning { get; init; }

    /// <summary>Of the disk that each server gets; null: all share the machine's.</summary>
    public DiskLimits? Disks { get; init; }

    /// <summary>Redoubt has the lease and the history window of <c>up</c>, so it must not be suspended.</summary>
    public bool HasDefaults { get; init; }

    /// <summary>What delays the links between zones; null: nothing does.</summary>
    public ZoneNetwork? Zones { get; init; }

    /// <summary>How long each measurement lasts.</summary>
    public int Seconds { get; init; }

    /// <summary>pgbench's.</summary>
    public int Scale { get; init; }

    /// <summary>PostgreSQL's settings, of both sides: no checkpoint falls into a measurement.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } =
        new Dictionary<string, string> { ["max_connections"] = "200", ["shared_buffers"] = "256MB", ["max_wal_size"] = "16GB", ["checkpoint_timeout"] = "1h" };

    /// <summary>For a stock server that has to be steady although it was just stopped for a copy, which is a checkpoint.</summary>
    public BenchOptions WithoutFullPages => With("full_page_writes", "off");

    /// <summary>A stock server that has run for a while reuses WAL files. A new one would write each twice, first with zeros.</summary>
    public BenchOptions ReusingWalFiles => With("wal_init_zero", "off");

    /// <summary>Standbys that a stock primary needs for as many copies.</summary>
    public int Standbys => Copies - 1;

    /// <summary>Of them, as many as must have a commit to make Redoubt's write quorum together with the primary.</summary>
    public int StandbysNeeded => Copies switch { 6 => 3, 3 => 1, _ => 0 };

    /// <summary>What the comparator is.</summary>
    public string Peer => StandbysNeeded > 0 ? $"stock {Postgres}, ANY {StandbysNeeded} of {Standbys}" : $"stock {Postgres}";

    /// <summary>The same with one more of PostgreSQL's settings.</summary>
    public BenchOptions With(string setting, string value) =>
        this with { Settings = new Dictionary<string, string>(Settings) { [setting] = value } };
}
