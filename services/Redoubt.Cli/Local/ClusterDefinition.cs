using Redoubt.Cli.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Cli.Local;

/// <summary>The processes of a local cluster and their environment, as docs/processes.md defines it.</summary>
internal static class ClusterDefinition
{
    private static readonly string[] Zones = ["a", "b", "c"];

    /// <summary>Everything that must exist before processes start, and how each is started.</summary>
    /// <param name="spec">What the cluster is.</param>
    /// <param name="paths">Where it is.</param>
    /// <param name="pgBin">Folder with postgres and initdb.</param>
    /// <param name="shim">pgshim.so.</param>
    /// <param name="port">Where PostgreSQL listens.</param>
    public static IReadOnlyList<ManagedProcess.Definition> Build(ClusterSpec spec, ClusterPaths paths, string pgBin, string shim, int port)
    {
        ClusterFiles.Write(spec, paths);
        string scheme = spec.WithoutTls ? "http" : "https";
        int[] ports = FreePorts.Take((2 * spec.Copies) + 1);
        string[] endpoints = [.. Enumerable.Range(0, spec.Copies).Select(i => $"127.0.0.1:{ports[2 * i]}")];
        var common = new Dictionary<string, string>
        {
            ["REDOUBT_VOLUME"] = spec.Volume.ToString(),
            ["REDOUBT_COPIES"] = $"{spec.Copies}",
            ["REDOUBT_WRITE_QUORUM"] = $"{spec.WriteQuorum}",
            ["REDOUBT_READ_QUORUM"] = $"{spec.ReadQuorum}",
            ["REDOUBT_GROUPS"] = $"{spec.Groups}",
            ["REDOUBT_PG_VERSION"] = $"{spec.Postgres}",
            ["REDOUBT_SEGMENTS"] = string.Join(',', endpoints.Select((endpoint, i) => $"storage-{i}={scheme}://{endpoint}")),
            ["REDOUBT_TLS"] = spec.WithoutTls ? "off" : "on",
            ["DOTNET_ROOT"] = RepositoryLayout.DotnetRoot,
            ["DOTNET_TieredPGO"] = "0",

            // Hexadecimal: methods called a thousand times are compiled again, better, once nothing new was compiled for 2 s, and not in the middle of the
            // start. Thirty times, the framework's own measure, is for one process, not for seven on a small machine.
            ["DOTNET_TC_CallCountingDelayMs"] = "7D0",
            ["DOTNET_TC_CallCountThreshold"] = "400",

            // Hexadecimal: 16 MiB of garbage at most before a collection (the size of the processor's cache decides otherwise, up to 200 MiB), and
            // two arenas for RocksDB's threads instead of eight a processor, which keep what they freed.
            ["DOTNET_GCgen0MaxBudget"] = "1000000",
            ["MALLOC_ARENA_MAX"] = "2",
        };
        var all = new List<ManagedProcess.Definition>();
        for (int i = 0; i < spec.Copies; i++)
        {
            string name = $"storage-{i}", folder = paths.Process(spec.Folders?.GetValueOrDefault(name) ?? name), zone = Zones[i % Zones.Length], http = $"127.0.0.1:{ports[(2 * i) + 1]}";
            all.Add(new ManagedProcess.Definition(
                name, "storage", zone, folder, http, $"{scheme}://{endpoints[i]}", RepositoryLayout.Service("Redoubt.Storage"), [],
                new Dictionary<string, string>(common)
                {
                    ["REDOUBT_NAME"] = name,
                    ["REDOUBT_DATA_DIR"] = folder,
                    ["REDOUBT_HTTP_LISTEN"] = http,
                    ["REDOUBT_INDEX"] = $"{i}",
                    ["REDOUBT_ZONE"] = zone,
                    ["REDOUBT_LISTEN"] = endpoints[i],
                    ["REDOUBT_TLS_DIR"] = spec.WithoutTls ? "" : paths.TlsOf(ClusterPaths.StorageRole),
                    ["REDOUBT_RESTORE_FILE"] = spec.RestoredFrom is null ? "" : paths.Restore,
                    ["REDOUBT_ARCHIVE"] = spec.Archive ?? "",
                    ["REDOUBT_ARCHIVE_RETENTION_HOURS"] = $"{spec.ArchiveHours}",
                    ["REDOUBT_ARCHIVE_KEY_FILE"] = spec.ArchiveKey ?? "",
                    ["REDOUBT_DRILLS"] = "1",
                }));
        }

        foreach (var (key, value) in spec.InitDb ?? new Dictionary<string, string>())
        {
            common[key] = value;
        }

        if (spec.Follows is { } followed)
        {
            common["REDOUBT_FOLLOW"] = followed.Url;
            common["REDOUBT_FOLLOW_VOLUME"] = followed.Volume.ToString("D");
            common["REDOUBT_FOLLOW_KEY_FILE"] = followed.KeyFile ?? "";
        }

        all.Add(Compute(spec.Primary, spec.Follows is null ? "primary" : "replica", $"127.0.0.1:{ports[^1]}", port, spec, paths, pgBin, shim, common));
        return all;
    }

    /// <summary>A replica, as a further process beside those of <see cref="Build"/>.</summary>
    /// <param name="replica">It.</param>
    /// <param name="port">Where its PostgreSQL listens.</param>
    /// <param name="spec">What the cluster is.</param>
    /// <param name="paths">Where it is.</param>
    /// <param name="primary">The primary: all that is not of one process is the same.</param>
    public static ManagedProcess.Definition Replica(ReplicaSpec replica, int port, ClusterSpec spec, ClusterPaths paths, ManagedProcess.Definition primary) =>
        Compute(
            replica.Name, "replica", $"127.0.0.1:{FreePorts.Take(1)[0]}", port, spec, paths, primary.Environment["REDOUBT_PG_BIN"], primary.Environment["REDOUBT_SHIM"],
            new Dictionary<string, string>(primary.Environment) { ["REDOUBT_AS_OF"] = replica.AsOf ?? "", ["REDOUBT_FOLLOW"] = "" });

    private static ManagedProcess.Definition Compute(
        string name, string role, string http, int port, ClusterSpec spec, ClusterPaths paths, string pgBin, string shim, Dictionary<string, string> common) =>
        new(
            name, role, null, paths.Process(name), http, null, RepositoryLayout.Service("Redoubt.Compute"), [],
            new Dictionary<string, string>(common)
            {
                ["REDOUBT_NAME"] = name,
                ["REDOUBT_ROLE"] = role,
                ["REDOUBT_DATA_DIR"] = paths.Process(name),
                ["REDOUBT_HTTP_LISTEN"] = http,
                ["REDOUBT_TLS_DIR"] = spec.WithoutTls ? "" : paths.TlsOf(ClusterPaths.ComputeRole),
                ["REDOUBT_SERVER_TLS_DIR"] = spec.WithoutTls ? "" : paths.TlsOf(ClusterPaths.ServerRole),
                ["REDOUBT_PG_BIN"] = pgBin,
                ["REDOUBT_SHIM"] = shim,
                ["REDOUBT_PORT"] = $"{port}",
                ["REDOUBT_LISTEN_ADDRESSES"] = "127.0.0.1",
                [OsAccount.Variable] = OsAccount.ForPostgres().Name,
                ["REDOUBT_DISK_SIZE_FILE"] = paths.CacheSize,
                ["REDOUBT_PARAMETERS_FILE"] = paths.Parameters,
                ["REDOUBT_HBA_FILE"] = paths.Hba,
                ["REDOUBT_DECLARED_FILE"] = paths.Declared,
                ["REDOUBT_VOLUME_MARKER_FILE"] = paths.VolumeMarker,
                ["REDOUBT_LEASE_MS"] = $"{spec.LeaseMs}",
                ["REDOUBT_APP_DATABASE"] = spec.AppDatabase ?? "",
                ["REDOUBT_APP_USER"] = spec.AppUser ?? "",
                ["REDOUBT_DRILLS"] = "1",
            });
}
