using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>The processes of a local cluster and their environment, as docs/reference/configuration.md defines it.</summary>
internal static class ClusterDefinition
{
    public static readonly string[] Zones = ["a", "b", "c"];

    /// <summary>The zone of a storage copy.</summary>
    public static string ZoneOf(int copy) => Zones[copy % Zones.Length];

    /// <summary>Everything that must exist before processes start, and how each is started.</summary>
    /// <param name="spec">What the cluster is.</param>
    /// <param name="paths">Where it is.</param>
    /// <param name="pgBin">Folder with postgres and initdb.</param>
    /// <param name="shim">pgshim.so.</param>
    /// <param name="port">Where PostgreSQL listens.</param>
    public static IReadOnlyList<ManagedProcess.Definition> Build(ClusterSpec spec, ClusterPaths paths, string pgBin, string shim, int port)
    {
        ClusterFiles.Write(spec, paths);
        return Define(spec, paths, pgBin, shim, port);
    }

    /// <summary>As <see cref="Build"/>, but no file is written: storage in index order, then the primary.</summary>
    public static IReadOnlyList<ManagedProcess.Definition> Define(ClusterSpec spec, ClusterPaths paths, string pgBin, string shim, int port)
    {
        paths = paths.For(spec);
        string scheme = spec.WithoutTls ? "http" : "https";
        CopyAddress[] copies = [.. spec.Disks.Select(disk => CopyAddress.Of(spec, paths, disk))];
        var volume = new VolumeEnvironment
        {
            Volume = spec.Volume.ToString(),
            Shape = spec.Shape,
            PgVersion = spec.Postgres,
            Endpoints = [.. copies.Select(copy => $"{scheme}://{copy.Listen}")],
            Tls = !spec.WithoutTls,
            DrillTokenFile = DrillToken.FilePath,
        };
        var runtime = Runtime();
        var all = new List<ManagedProcess.Definition>();
        for (int i = 0; i < spec.Copies; i++)
        {
            string name = StorageEnvironment.NameOf(i);

            // Empty, not null: the user's own environment may have such variables.
            var storage = new StorageEnvironment
            {
                Index = i,
                Zone = ZoneOf(spec.FirstZone + i),
                DataDir = copies[i].DataDir,
                Listen = copies[i].Listen,
                HttpListen = copies[i].Http,
                Archive = spec.Archive ?? "",
                RepairArchive = spec.RepairArchive,
                ArchiveKeyFile = spec.ArchiveKey ?? "",
                ArchiveRetentionHours = spec.ArchiveHours,
                HistoryWindowMs = WindowSettings.Of(spec).WindowMs,
                HistoryMaxBytes = WindowSettings.Of(spec).MaxBytes,
                HistoryCeilingBytes = WindowSettings.Of(spec).CeilingBytes,
                Cluster = spec.Name,
                Fork = spec.Fork?.ToJson() ?? "",
                RestoreFile = spec.RestoredFrom is null ? "" : paths.Restore,
            };
            all.Add(new ManagedProcess.Definition(
                name, ProcessRoles.Storage, storage.Zone, storage.DataDir, storage.HttpListen, volume.Endpoints[i], RepositoryLayout.Service("Redoubt.Storage"), [],
                Merge(
                    runtime, (volume with { TlsDir = TlsDir(spec, paths, ClusterPaths.StorageRole) }).ToVariables(), storage.ToVariables(),
                    TuningVariables.For(ProcessRoles.Storage, spec.Settings)))
            {
                Folder = copies[i].Folder,
                Claim = copies[i].Claim,
                QuotaBytes = spec.StorageSizeBytes ?? 0,
            });
        }

        var compute = Settings(spec.Primary, ProcessRoles.Primary, FreePorts.Take(1)[0], port, spec, paths, pgBin, shim);
        var tuning = TuningVariables.For(ProcessRoles.Primary, spec.Settings);
        all.Add(InFirstPlace(spec, Compute(compute, Merge(runtime, tuning, (volume with { TlsDir = TlsDir(spec, paths, ClusterPaths.ComputeRole) }).ToVariables()))));
        return [.. all.Select(process => Routed(process, spec))];
    }

    /// <summary>The first compute as the primary, or as the follower of a standby cluster. With a term, its agent finds out which.</summary>
    public static ManagedProcess.Definition InFirstPlace(ClusterSpec spec, ManagedProcess.Definition compute)
    {
        var followed = spec.Term is null ? spec.Follows : null;
        return compute with
        {
            Role = spec.Follows is null ? ProcessRoles.Primary : ProcessRoles.Replica,
            Environment = new Dictionary<string, string>(compute.Environment)
            {
                [Variables.Role] = followed is null ? ProcessRoles.Primary : ProcessRoles.Replica,
                [Variables.Follow] = followed?.Url ?? "",
                [Variables.FollowVolume] = $"{followed?.Volume:D}",
                [Variables.FollowKeyFile] = followed?.KeyFile ?? "",
            },
        };
    }

    /// <summary>A replica, as a further process beside those of <see cref="Build"/>.</summary>
    /// <param name="replica">It.</param>
    /// <param name="port">Where its PostgreSQL listens.</param>
    /// <param name="spec">What the cluster is.</param>
    /// <param name="paths">Where it is.</param>
    /// <param name="primary">The primary: all that is not of one process is the same.</param>
    public static ManagedProcess.Definition Replica(ReplicaSpec replica, int port, ClusterSpec spec, ClusterPaths paths, ManagedProcess.Definition primary) =>
        Routed(Compute(
            Settings(replica.Name, ProcessRoles.Replica, FreePorts.Take(1)[0], port, spec, paths, primary.Environment[Variables.PgBin], primary.Environment[Variables.Shim]) with
            {
                AsOf = replica.AsOf ?? "",
            },
            primary.Environment), spec);

    /// <summary>The settings of the .NET runtime, the same for every process.</summary>
    public static Dictionary<string, string> Runtime() => new()
    {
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

    private static ComputeEnvironment Settings(string name, string role, int httpPort, int port, ClusterSpec spec, ClusterPaths paths, string pgBin, string shim) => new()
    {
        Name = name,
        Role = role,
        Follow = "",
        CopyId = spec.CopyId?.ToString("D") ?? "",
        DataDir = paths.For(spec).DataOf(name),
        HttpListen = $"127.0.0.1:{httpPort}",
        PgBin = pgBin,
        Shim = shim,
        Port = port,
        ListenAddresses = "127.0.0.1",
        ParametersFile = paths.Parameters,
        HbaFile = paths.Hba,
        ServerTlsDir = TlsDir(spec, paths, ClusterPaths.ServerRole),
        AppDatabase = spec.AppDatabase ?? "",
        AppUser = spec.AppUser ?? "",
        SuperuserPasswordFile = new SecretFolder(paths).SuperuserPassword,
        AppPasswordFile = new SecretFolder(paths).AppPassword,
        RolePasswordsDir = new SecretFolder(paths).RolePasswords,
        DeclaredFile = paths.Declared,
        DiskSizeFile = paths.CacheSize,
        VolumeMarkerFile = paths.For(spec).VolumeMarker,
        LeaseMs = spec.LeaseMs,
        GatewayFile = paths.Gateway,
        PeerFile = paths.Peer,
        ImportFile = new ImportFolder(paths).OrderFile,
        ImportUriFile = new ImportFolder(paths).UriFile,
        CacheSizeMb = spec.PrefetchMb,
        LoadHistory = spec.LoadHistory ?? "",
        CustomQueriesDir = new SecretFolder(paths).Queries,
        InitDb = spec.InitDb,
    };

    private static ManagedProcess.Definition Compute(ComputeEnvironment settings, IReadOnlyDictionary<string, string> common) => new(
        settings.Name!, settings.Role!, null, settings.DataDir, settings.HttpListen, null, RepositoryLayout.Service("Redoubt.Compute"), [],
        Merge(common, settings.ToVariables(), [new(OsAccount.Variable, OsAccount.ForPostgres().Name)]));

    private static ManagedProcess.Definition Routed(ManagedProcess.Definition process, ClusterSpec spec) =>
        spec.Router?.Invoke(process) ?? process;

    private static string TlsDir(ClusterSpec spec, ClusterPaths paths, string role) => spec.WithoutTls ? "" : paths.TlsOf(role);

    /// <summary>Later values replace earlier ones.</summary>
    public static Dictionary<string, string> Merge(params IEnumerable<KeyValuePair<string, string>>[] parts)
    {
        var all = new Dictionary<string, string>();
        foreach (var (name, value) in parts.SelectMany(part => part))
        {
            all[name] = value;
        }

        return all;
    }
}
