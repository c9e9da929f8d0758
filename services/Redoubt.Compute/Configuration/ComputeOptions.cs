using System.Net;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Control.Environments;
using Redoubt.Control.Load;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Wal;

namespace Redoubt.Compute.Configuration;

/// <summary>The agent's settings, read from <c>REDOUBT_*</c> variables or flags and checked (docs/reference/configuration.md).</summary>
public sealed record ComputeOptions
{
    public required string Name { get; init; }

    /// <summary>Whether it follows the log and answers reads, rather than to write.</summary>
    public bool IsReplica { get; init; }

    /// <summary>Whether a replica skips heap and B-tree records whose pages it has not cached.</summary>
    public bool SkipsRecords { get; init; }

    /// <summary>False in tests of the page path: every page is dropped that may be, as if the disk were saturated.</summary>
    public bool KeepsPages { get; init; } = true;

    /// <summary>File that says the role where it may change while the process runs; null: it is told once.</summary>
    public string? RoleFile { get; init; }

    /// <summary>Its number among the primaries of its cluster.</summary>
    public PrimaryTurn Turn { get; init; } = new(file: null, cluster: null);

    /// <summary>A replica shows the volume as it was there and does not go on: an LSN or a time; null: it follows.</summary>
    public Moment? AsOf { get; init; }

    /// <summary>The archive whose log a replica brings into the volume, because no primary does; null: there is one.</summary>
    public FollowedArchive? Follow { get; init; }

    /// <summary>File that says whether it does; null: it does.</summary>
    public string? FollowFile { get; init; }

    /// <summary>Identifies a cluster that is a copy of another one, and so holds back its subscriptions; null: it is none.</summary>
    public Guid? CopyId { get => Terms.CopyId(field); init; }

    /// <summary>The cluster's role beside its peer. Copies of the options share it.</summary>
    internal TermState Terms { get; init; } = new(volume: "", file: null);

    /// <summary>It has the primary's place in a cluster that is its peer's standby.</summary>
    internal bool FollowsPeer { get; init; }

    /// <summary>Whether it writes another cluster's WAL to the volume.</summary>
    internal bool IsFollower => FollowsPeer || Follow is not null;

    /// <summary>Name of the branch that the volume is; null: it is a cluster's own.</summary>
    public string? Branch { get; init; }

    /// <summary>Whether the branch is a history command's temporary one: only that command connects, and nothing is kept.</summary>
    public bool Inspects { get; init; }

    /// <summary>File with the scripts that run before a branch admits anybody; null: there are none.</summary>
    public string? BranchScriptsFile { get; init; }

    /// <summary>How a branch of a newer major version upgrades its parent's data; null: it cannot.</summary>
    public UpgradeOptions? Upgrade { get; init; }

    /// <summary>Socket on which it takes the orders of a change stream; null: it is no reader.</summary>
    public string? ReaderSocket { get; init; }

    public required string Volume { get; init; }
    public required string DataDir { get; init; }
    public required IPEndPoint HttpListen { get; init; }
    public required VolumeShape Shape { get; init; }
    public required PgVersion PgVersion { get; init; }

    /// <summary>Copy i of every group lives in the i-th.</summary>
    public required IReadOnlyList<SegmentEndpoint> Segments { get; init; }

    /// <summary>By which the processes of the volume know each other; null: no TLS, and everybody is believed.</summary>
    public TlsIdentity? Tls { get; init; }

    /// <summary>Folder with the certificate and key that PostgreSQL shows its clients; null: it speaks no TLS.</summary>
    public string? ServerTlsDir { get; init; }

    /// <summary>Folder with postgres and initdb.</summary>
    public required string PgBin { get; init; }

    /// <summary>The extension images of this major version, and of the one that an upgrade starts from.</summary>
    public MountedExtensions Extensions { get; init; } = MountedExtensions.None;
    public MountedExtensions OldExtensions { get; init; } = MountedExtensions.None;

    /// <summary>Path of pgshim.so.</summary>
    public required string Shim { get; init; }

    public required int Port { get; init; }
    public required string ListenAddresses { get; init; }

    /// <summary>Whom PostgreSQL runs as when the agent is root.</summary>
    public required string OsUser { get; init; }

    public string? ParametersFile { get; init; }
    public string? HbaFile { get; init; }
    public string? SuperuserPasswordFile { get; init; }
    public string? AppDatabase { get; init; }
    public string? AppUser { get; init; }
    public string? AppPasswordFile { get; init; }

    /// <summary>Encoding and locale of a fresh cluster, as initdb takes them; a provider's locale counts for that of REDOUBT_INITDB_PROVIDER.</summary>
    public string? InitDbEncoding { get; init; }
    public string? InitDbLocale { get; init; }
    public string? InitDbProvider { get; init; }
    public string? InitDbProviderLocale { get; init; }

    /// <summary>Names the roles, databases and extensions that there shall be (JSON), and a folder with the roles' passwords, a file each.</summary>
    public string? DeclaredFile { get; init; }
    public string? RolePasswordsDir { get; init; }

    /// <summary>Names the gateways and the idle time before a sleep; it may change, appear or go. Null: there are none.</summary>
    public string? GatewayFile { get; init; }

    /// <summary>Where an import or export is ordered. A branch takes no order.</summary>
    public ImportFiles Import { get; init; } = new(null, null);

    /// <summary>Whether each line of the log is a JSON object, PostgreSQL's messages too.</summary>
    public bool JsonLogs { get; init; }

    /// <summary>How far scans are read ahead at most, MiB; 0: nothing is prefetched.</summary>
    public required int CacheSizeMb { get; init; }

    /// <summary>Says what the data directory may take of the disk, MiB, and may change; null: all that is free.</summary>
    public string? DiskSizeFile { get; init; }

    /// <summary>Share of the file system that the cache leaves free, in percent.</summary>
    public int DiskKeepFreePercent { get; init; }

    /// <summary>Whether the working set is saved to storage, and the cache is warmed from it.</summary>
    public bool WarmsCache { get; init; }

    /// <summary>How long the load history is kept; zero: nothing is sampled.</summary>
    public TimeSpan LoadHistory { get; init; }

    /// <summary>Folder with the files of custom queries; null: none run. Only the cluster's primary and its replicas have one.</summary>
    public string? CustomQueriesDir { get; init; }

    /// <summary>Memory for log that some segment has not acknowledged, MiB.</summary>
    public required int LogWindowMb { get; init; }

    /// <summary>How long a page request waits while no segment can serve it, ms.</summary>
    public required int PageTimeoutMs { get; init; }

    /// <summary>How long a clean stop may take, ms.</summary>
    public required int StopTimeoutMs { get; init; }

    /// <summary>How long a primary may be believed after storage has confirmed its epoch, ms.</summary>
    public required int LeaseMs { get; init; }

    /// <summary>The <see cref="CpuArchitecture"/> of this process.</summary>
    public string Architecture { get; init; } = OwnArchitecture;

    /// <summary>Whether PostgreSQL 17 may run on data that another architecture has written.</summary>
    public bool AllowsAnyArchitecture { get; init; }

    /// <summary>Copies in it are read first.</summary>
    public OwnZone Zone { get; init; } = OwnZone.Unknown;

    /// <summary>Whether the volume has ever had a database.</summary>
    public CreationRecord Creation { get; init; } = new(isKnown: false, file: null);

    /// <summary>How long versions of pages that no read needs any more are kept, ms.</summary>
    public required int HorizonAgeMs { get; init; }

    /// <summary>Shipments on the way to the quorum before further log is gathered into the next one.</summary>
    public required int ShipmentsInFlight { get; init; }

    /// <summary>PostgreSQL's data directory, rebuilt at every start.</summary>
    public string PgData => Path.Combine(DataDir, "pgdata");

    private static string OwnArchitecture => UpgradeOptions.CharIsSignedHere ? CpuArchitecture.Amd64 : CpuArchitecture.Arm64;

    /// <summary>Reads and checks everything.</summary>
    /// <exception cref="ConfigurationException">A value is missing or wrong.</exception>
    public static ComputeOptions Read(Settings s)
    {
        var volume = VolumeSettings.Read(s);
        string? roleFile = s.ExistingFile(Variables.RoleFile);
        string? followFile = s.ExistingFile(Variables.FollowFile);
        string role = s.Optional(Variables.Role) ?? ProcessRoles.Primary;
        bool isReplica = roleFile is null ? role == ProcessRoles.Replica
            : Configuration.RoleFile.IsReplica(roleFile, followFile) ?? throw new ConfigurationException($"REDOUBT_ROLE_FILE names '{roleFile}', which must say 'replica' or 'compute'.");
        if (role is not (ProcessRoles.Primary or ProcessRoles.Replica))
        {
            throw new ConfigurationException($"REDOUBT_ROLE must be 'primary' or 'replica', not '{role}'.");
        }

        string? branch = ReadBranch(s, isReplica || roleFile is not null);
        if (branch is null && volume.Tls?.Current.Identity.Branch is not null)
        {
            throw new ConfigurationException($"{Variables.TlsDir} holds a branch's certificate; set {Variables.Branch} to the branch's name.");
        }

        string pgBin = s.Required(Variables.PgBin);
        foreach (string tool in (string[])["postgres", "initdb"])
        {
            if (!File.Exists(Path.Combine(pgBin, tool)))
            {
                throw new ConfigurationException($"REDOUBT_PG_BIN is '{pgBin}', but there is no '{tool}' in that folder; name the folder that holds PostgreSQL's programs.");
            }
        }

        string shim = s.Required(Variables.Shim);
        if (!File.Exists(shim))
        {
            throw new ConfigurationException($"REDOUBT_SHIM names '{shim}', which does not exist; build services/pgshim first.");
        }

        if (shim.Contains(':') || (shim.Contains(' ') && shim.Contains(';')))
        {
            throw new ConfigurationException($"{shim} cannot be preloaded, because its path has a colon or a semicolon; set REDOUBT_HOME to a folder without one.");
        }

        // An agent that only upgrades makes no copy: its branch becomes the cluster itself.
        var upgrade = UpgradeOptions.Read(s, branch is not null);
        bool serves = upgrade is not { Only: true };
        bool mayLead = branch is null && s.Optional(Variables.AsOf) is null && s.Optional(Variables.ReaderSocket) is null;
        var terms = new TermState(volume.Volume, mayLead ? s.Optional(Variables.PeerFile) : null);
        terms.ReadFile();
        return new ComputeOptions
        {
            Name = s.Optional(Variables.Name) ?? "compute",
            IsReplica = isReplica,
            SkipsRecords = s.Number("REDOUBT_REPLICA_SKIP", 0, 1, 1) == 1,
            KeepsPages = s.Number("REDOUBT_TEST_DROP_PAGES", 0, 1, 0) == 0,
            RoleFile = roleFile,
            Turn = new PrimaryTurn(s.ExistingFile(Variables.TurnFile), s.Optional(Variables.ClusterUid)),
            AsOf = s.Optional(Variables.AsOf) is { } asOf ? Moment.Parse(asOf) : null,
            FollowFile = followFile,
            Terms = terms,
            Follow = followFile is null || Configuration.RoleFile.Follows(followFile) ? FollowedArchive.Read(s) : null,
            Branch = branch,
            ReaderSocket = ReadReaderSocket(s, isReplica),
            BranchScriptsFile = serves ? s.ExistingFile(Variables.BranchScriptsFile) : null,
            Upgrade = upgrade,
            CopyId = !serves || (s.Optional(Variables.CopyId) ?? (branch is null ? null : volume.Volume)) is not { } copy ? null
                : Guid.TryParse(copy, out var id) ? id : throw new ConfigurationException($"REDOUBT_COPY_ID must be a UUID, not '{copy}'."),
            Volume = volume.Volume,
            DataDir = Path.GetFullPath(s.Required(Variables.DataDir)),
            HttpListen = s.EndPoint(Variables.HttpListen),
            Shape = volume.Shape,
            PgVersion = volume.PgVersion,
            Segments = volume.Segments,
            Tls = volume.Tls,
            ServerTlsDir = s.Optional(Variables.ServerTlsDir),
            PgBin = Path.GetFullPath(pgBin),
            Extensions = MountedExtensions.Read(s),
            OldExtensions = MountedExtensions.ReadOld(s),
            Shim = Path.GetFullPath(shim),
            Port = s.Number(Variables.Port, 1, 65535, 5432),
            ListenAddresses = s.Optional(Variables.ListenAddresses) ?? "127.0.0.1",
            OsUser = s.Optional("REDOUBT_OS_USER") ?? "postgres",
            ParametersFile = s.Optional(Variables.ParametersFile),
            HbaFile = s.ExistingFile(Variables.HbaFile),
            SuperuserPasswordFile = s.ExistingFile(Variables.SuperuserPasswordFile),
            AppDatabase = s.Optional(Variables.AppDatabase),
            AppUser = s.Optional(Variables.AppUser),
            AppPasswordFile = s.ExistingFile(Variables.AppPasswordFile),
            InitDbEncoding = s.Optional(Variables.InitDbEncoding),
            InitDbLocale = s.Optional(Variables.InitDbLocale),
            InitDbProvider = s.Optional(Variables.InitDbProvider),
            InitDbProviderLocale = s.Optional(Variables.InitDbProviderLocale),
            DeclaredFile = s.Optional(Variables.DeclaredFile),
            RolePasswordsDir = s.Optional(Variables.RolePasswordsDir),
            GatewayFile = serves ? s.Optional(Variables.GatewayFile) : null,
            Import = new ImportFiles(branch is null ? s.Optional(Variables.ImportFile) : null, s.Optional(Variables.ImportUriFile)),
            JsonLogs = s.JsonLogs,
            CacheSizeMb = s.Number(Variables.CacheSizeMb, 0, 1 << 20, 64),
            DiskSizeFile = s.Optional(Variables.DiskSizeFile),
            DiskKeepFreePercent = s.Number(Variables.DiskKeepFreePercent, 0, 100, 0),
            WarmsCache = s.Number("REDOUBT_CACHE_WARMING", 0, 1, branch is null ? 1 : 0) == 1,
            LoadHistory = ReadLoadHistory(s),
            CustomQueriesDir = mayLead ? s.Optional(Variables.CustomQueriesDir) : null,
            LogWindowMb = s.Number("REDOUBT_LOG_WINDOW_MB", 4, 1 << 16, 64),
            PageTimeoutMs = s.Number("REDOUBT_PAGE_TIMEOUT_MS", 100, 3_600_000, 60_000),
            StopTimeoutMs = s.Number("REDOUBT_STOP_TIMEOUT_MS", 100, 3_600_000, 25_000),
            LeaseMs = s.Number(Variables.LeaseMs, 3_000, 600_000, 10_000),
            Architecture = s.Optional("REDOUBT_TEST_ARCHITECTURE") switch
            {
                null => OwnArchitecture,
                (CpuArchitecture.Amd64 or CpuArchitecture.Arm64) and var pretended => pretended,
                _ => throw new ConfigurationException("REDOUBT_TEST_ARCHITECTURE must be 'amd64' or 'arm64'."),
            },
            AllowsAnyArchitecture = s.Number(Variables.AnyArchitecture, 0, 1, 0) == 1,
            Zone = OwnZone.Read(s),
            Creation = new CreationRecord(s.Number("REDOUBT_VOLUME_EXISTS", 0, 1, 0) == 1 || branch is not null, s.Optional(Variables.VolumeMarkerFile)),
            HorizonAgeMs = s.Number("REDOUBT_HORIZON_AGE_MS", 1_000, 86_400_000, 60_000),
            ShipmentsInFlight = s.Number("REDOUBT_SHIPMENTS_IN_FLIGHT", 1, 1024, RoundLimit.Automatic),
        };
    }

    private static TimeSpan ReadLoadHistory(Settings s)
    {
        try
        {
            return LoadRetention.Parse(s.Optional(Variables.LoadHistory));
        }
        catch (FormatException e)
        {
            throw new ConfigurationException($"{Variables.LoadHistory}: {e.Message}");
        }
    }

    private static string? ReadReaderSocket(Settings s, bool isReplica)
    {
        if (s.Optional(Variables.ReaderSocket) is not { } path)
        {
            return null;
        }

        string[] ofOtherRoles = [Variables.RoleFile, Variables.AsOf, Variables.Follow, Variables.FollowFile];
        string? other = Array.Find(ofOtherRoles, v => s.Optional(v) is not null);
        string? problem = !ReaderSocketPath.IsValid(path) ? $"is {UserText.Quote(path)}; {ReaderSocketPath.Rule}"
            : other is not null ? $"is set with {other}; a change stream's reader has no other role, so leave that out"
            : !isReplica ? $"is set for a primary; set {Variables.Role} to 'replica'"
            : null;
        return problem is null ? path : throw new ConfigurationException($"{Variables.ReaderSocket} {problem}.");
    }

    private static string? ReadBranch(Settings s, bool mayBeReplica)
    {
        string? branch = s.Optional(Variables.Branch);
        string? problem = branch is null
            ? s.Optional(Variables.BranchScriptsFile) is null ? null : $"{Variables.BranchScriptsFile} is set without {Variables.Branch}; only a branch runs scripts."
            : !BranchName.IsValid(branch) ? $"{Variables.Branch} is {UserText.Quote(branch)}; {BranchName.Rule}."
            : mayBeReplica ? $"{Variables.Branch} is set for a replica; a branch has only a primary, so leave out {Variables.Role} and {Variables.RoleFile}."
            : null;
        return problem is null ? branch : throw new ConfigurationException(problem);
    }
}
