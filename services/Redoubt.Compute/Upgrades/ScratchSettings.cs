using System.Globalization;
using System.Text;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Upgrades;

/// <summary>The configuration of the scratch servers: the user's libraries with their parameters, and no worker.</summary>
/// <param name="relations">The most relations in any one database. pg_dump locks them all at once.</param>
internal sealed class ScratchSettings(IReadOnlyDictionary<string, string> user, MountedExtensions extensions, int relations)
{
    private const int Connections = 50, FewestLocks = 256, FewestOrigins = 10;

    /// <summary>Workers are off. So is fsync, because the directory is thrown away, and a sync would open the unreadable files.</summary>
    private static readonly (string Name, string Value)[] Fixed =
    [
        ("listen_addresses", ""), ("max_worker_processes", "0"), ("max_logical_replication_workers", "0"), ("autovacuum", "off"),
        ("event_triggers", "off"), ("fsync", "off"), ("full_page_writes", "off"), ("wal_init_zero", "off"), ("huge_pages", "off"),
        ("dynamic_shared_memory_type", "mmap"), ("jit", "off"), ("log_checkpoints", "off"), ("restart_after_crash", "off"),
    ];

    /// <summary>Writes postgresql.conf and pg_hba.conf.</summary>
    /// <param name="isNew">Whether this is the upgraded cluster, whose control file goes to storage.</param>
    /// <param name="origins">The number of replication origins that the server needs room for.</param>
    public void Write(DataDirectory directory, PgVersion version, bool isNew, int origins)
    {
        bool is18 = version >= PgVersion.Pg18;
        var paths = extensions.SearchPaths(user).Select(path => KeyValuePair.Create(path.Name, path.Value));
        var taken = user.Concat(paths).Where(p => p.Key.Contains('.', StringComparison.Ordinal) || p.Key switch
        {
            "shared_preload_libraries" or "dynamic_library_path" or "max_stack_depth" => true,
            "extension_control_path" => is18,
            "wal_level" or "track_commit_timestamp" => isNew,
            _ => false,
        });
        (string Name, int Value)[] limits =
        [
            ("max_connections", Connections),
            ("max_locks_per_transaction", FewestLocks + (2 * relations / Connections)),
            (is18 ? "max_active_replication_origins" : "max_replication_slots", Math.Max(origins, FewestOrigins)),
        ];
        (string Name, string Value)[] all =
        [
            .. taken.Select(p => (p.Key, p.Value)),
            .. Fixed,
            .. limits.Select(p => (p.Name, p.Value.ToString(CultureInfo.InvariantCulture))),
        ];
        string text = string.Concat(all.Select(p => ParametersFile.Line(p.Name, p.Value)));
        directory.WriteFile("postgresql.conf", Encoding.UTF8.GetBytes(is18 ? text + ParametersFile.Line("io_method", "sync") : text));
        directory.WriteFile("pg_hba.conf", "local all all trust\n"u8);
        directory.WriteFile("pg_ident.conf", []);
    }
}
