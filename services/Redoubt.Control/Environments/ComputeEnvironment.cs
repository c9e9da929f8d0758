using Redoubt.Control.Resources;

namespace Redoubt.Control.Environments;

/// <summary>The environment variables of one compute. A null member leaves its variable unset.</summary>
public sealed record ComputeEnvironment
{
    /// <summary>A file in the folder of a stopped compute whose disk alone has the unlogged tables.</summary>
    public const string UnsavedMark = "pgdata.unsaved";

    /// <summary>What the cache may take in spite of <see cref="Variables.DiskKeepFreePercent"/>, in MiB.</summary>
    public const int AssuredDiskMb = 512;

    /// <summary>Name of the process; a pod takes it from its own name instead.</summary>
    public string? Name { get; init; }

    /// <summary><c>primary</c> or <c>replica</c>.</summary>
    public string? Role { get; init; }

    /// <summary>File that holds the role, in place of <see cref="Role"/>. The role can then change while the process runs.</summary>
    public string? RoleFile { get; init; }

    /// <summary>LSN or time that a point-in-time replica shows.</summary>
    public string? AsOf { get; init; }

    /// <summary>File that says whether the cluster still follows its archive.</summary>
    public string? FollowFile { get; init; }

    /// <summary>URL of the archive that a standby cluster follows.</summary>
    public string? Follow { get; init; }

    /// <summary>Id of the volume that writes the archive at <see cref="Follow"/>.</summary>
    public string? FollowVolume { get; init; }

    /// <summary>File with the encryption key of the archive at <see cref="Follow"/>.</summary>
    public string? FollowKeyFile { get; init; }

    /// <summary>File with the <see cref="Peers.PeerSettings"/>.</summary>
    public string? PeerFile { get; init; }

    /// <summary>UUID that marks the cluster as a restored copy of another one. Subscriptions are detached once for each id.</summary>
    public string? CopyId { get; init; }

    public required string DataDir { get; init; }

    /// <summary><c>host:port</c> for status and metrics.</summary>
    public required string HttpListen { get; init; }

    /// <summary>Folder with postgres and initdb.</summary>
    public string? PgBin { get; init; }

    /// <summary>Path of pgshim.so.</summary>
    public required string Shim { get; init; }

    public required int Port { get; init; }

    public required string ListenAddresses { get; init; }

    public required string ParametersFile { get; init; }

    public required string HbaFile { get; init; }

    /// <summary>Folder with PostgreSQL's server certificate.</summary>
    public string? ServerTlsDir { get; init; }

    public string? SuperuserPasswordFile { get; init; }

    public string? AppDatabase { get; init; }

    /// <summary>Role that owns <see cref="AppDatabase"/>.</summary>
    public string? AppUser { get; init; }

    /// <summary>File with the password of <see cref="AppUser"/>.</summary>
    public string? AppPasswordFile { get; init; }

    /// <summary>The mounted extension images, as JSON.</summary>
    public string? Extensions { get; init; }

    /// <summary>File with the declared roles, databases and extensions.</summary>
    public required string DeclaredFile { get; init; }

    public string? RolePasswordsDir { get; init; }

    /// <summary>The most memory for pages that are prefetched ahead of scans, in MiB. 0 turns prefetching off.</summary>
    public long? CacheSizeMb { get; init; }

    /// <summary>File with the limit of the local disk cache, in MiB.</summary>
    public required string DiskSizeFile { get; init; }

    /// <summary>File that exists once the volume has been created.</summary>
    public string? VolumeMarkerFile { get; init; }

    /// <summary>The primary's lease, in milliseconds.</summary>
    public int? LeaseMs { get; init; }

    /// <summary>File with the <see cref="Gateway.GatewaySettings"/>.</summary>
    public string? GatewayFile { get; init; }

    /// <summary>If the volume is a branch, the branch's name. The gateways route clients to the branch by that name.</summary>
    public string? Branch { get; init; }

    /// <summary>File with the <see cref="Branches.BranchScripts"/>.</summary>
    public string? BranchScriptsFile { get; init; }

    /// <summary>Where a replica's agent takes a change stream's orders; see <see cref="Streams.ReaderSocketPath"/>.</summary>
    public string? ReaderSocket { get; init; }

    /// <summary>File with the <see cref="Imports.ImportOrder"/>.</summary>
    public string? ImportFile { get; init; }

    /// <summary>File with the connection string of the other server of the import or export.</summary>
    public string? ImportUriFile { get; init; }

    /// <summary>How long the load history is kept; see <see cref="Load.LoadRetention"/>.</summary>
    public string? LoadHistory { get; init; }

    /// <summary>Folder with the files of custom queries and their list.</summary>
    public string? CustomQueriesDir { get; init; }

    /// <summary>Set for a branch that runs a newer major version of PostgreSQL than its parent.</summary>
    public UpgradeEnvironment? Upgrade { get; init; }

    /// <summary>Encoding and locale of a new volume; see <see cref="InitDbVariables"/>.</summary>
    public IEnumerable<KeyValuePair<string, string>>? InitDb { get; init; }

    /// <summary>The variables for those choices of initdb that differ from the compute's defaults.</summary>
    public static IEnumerable<KeyValuePair<string, string>> InitDbVariables(InitDbSpec spec) => new VariableList
    {
        { Variables.InitDbEncoding, spec.Encoding == "UTF8" ? null : spec.Encoding },
        { Variables.InitDbLocale, spec.Locale },
        { Variables.InitDbProvider, spec.LocaleProvider },
        { Variables.InitDbProviderLocale, spec.ProviderLocale },
    };

    /// <summary>The members as variables. Their order is part of a pod's hash: changing it restarts every pod.</summary>
    public IEnumerable<KeyValuePair<string, string>> ToVariables() => new VariableList
    {
        { Variables.Name, Name },
        { Variables.Role, Role },
        { Variables.RoleFile, RoleFile },
        { Variables.AsOf, AsOf },
        { Variables.FollowFile, FollowFile },
        { Variables.Follow, Follow },
        { Variables.FollowVolume, FollowVolume },
        { Variables.FollowKeyFile, FollowKeyFile },
        { Variables.CopyId, CopyId },
        { Variables.DataDir, DataDir },
        { Variables.HttpListen, HttpListen },
        { Variables.PgBin, PgBin },
        { Variables.Shim, Shim },
        { Variables.Port, Port },
        { Variables.ListenAddresses, ListenAddresses },
        { Variables.ParametersFile, ParametersFile },
        { Variables.HbaFile, HbaFile },
        { Variables.ServerTlsDir, ServerTlsDir },
        { Variables.SuperuserPasswordFile, SuperuserPasswordFile },
        { Variables.AppDatabase, AppDatabase },
        { Variables.AppUser, AppUser },
        { Variables.AppPasswordFile, AppPasswordFile },
        { Variables.Extensions, Extensions },
        { Variables.DeclaredFile, DeclaredFile },
        { Variables.RolePasswordsDir, RolePasswordsDir },
        { Variables.CacheSizeMb, CacheSizeMb },
        { Variables.DiskSizeFile, DiskSizeFile },
        { Variables.VolumeMarkerFile, VolumeMarkerFile },
        { Variables.LeaseMs, LeaseMs },
        { Variables.GatewayFile, GatewayFile },
        { Variables.Branch, Branch },
        { Variables.BranchScriptsFile, BranchScriptsFile },
        { Variables.ReaderSocket, ReaderSocket },
        { Variables.ImportFile, ImportFile },
        { Variables.ImportUriFile, ImportUriFile },
        { Variables.LoadHistory, LoadHistory },
        { Variables.CustomQueriesDir, CustomQueriesDir },
        { Variables.PeerFile, PeerFile },
    }.Concat(InitDb ?? []).Concat(Upgrade?.ToVariables() ?? []);
}
