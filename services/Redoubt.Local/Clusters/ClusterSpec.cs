using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Gateway;
using Redoubt.Control.Load;
using Redoubt.Control.Origins;
using Redoubt.Control.Postgres;
using Redoubt.Control.Values;
using Redoubt.Local.Children;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Local.Clusters;

/// <summary>What a local cluster is: kept in <c>cluster.json</c>, so that <c>up</c> after <c>down</c> needs no flags.</summary>
public sealed record ClusterSpec
{
    /// <summary>The format in which it is saved.</summary>
    public int Format { get; } = ClusterFile.Format;

    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>Id of its present volume.</summary>
    public required Guid Volume { get; init; }

    /// <summary>Major version of PostgreSQL; fixed for a volume.</summary>
    public int Postgres { get; init; } = 17;

    /// <summary>The folder of programs that each major version has last run from. A release that does not know it searches again.</summary>
    public IReadOnlyDictionary<int, string>? Builds { get; init; }

    /// <summary>Copies of everything: 6, 3 or 1; fixed.</summary>
    public int Copies { get; init; } = 6;

    /// <summary>Protection groups; fixed.</summary>
    public int Groups { get; init; } = 1;

    /// <summary>Copies that hold each page: 3 of 6; null: all.</summary>
    public int? PageCopies { get; init; }

    /// <summary>Shards into which the pages are divided: 1, or 2 with three page copies.</summary>
    public int PageShards { get; init; } = 1;

    /// <summary>The port that was asked for; the next free one is taken when it is in use.</summary>
    public int Port { get; init; } = 5432;

    /// <summary>The processes believe everybody, and nothing that passes between them is encrypted.</summary>
    public bool WithoutTls { get; init; }

    /// <summary>How long the compute is believed after storage confirmed its epoch, ms; null: as long as it chooses.</summary>
    public int? LeaseMs { get; init; }

    /// <summary>
    /// Gives each process storage addresses of its own, so configurations name none. A benchmark delays links with it. It is not stored.
    /// </summary>
    internal Func<Children.ManagedProcess.Definition, Children.ManagedProcess.Definition>? Router { get; init; }

    /// <summary>What manifests and options have asked for. The other members are the cluster's state, or exist only locally.</summary>
    public StoredSpec Resource { get; init; } = StoredSpec.Empty;

    /// <summary>What <c>--auth</c> has chosen; null: each start takes the default.</summary>
    public string? Auth { get; init; }

    /// <summary>Whether it admits loopback without a password. Each start decides that anew.</summary>
    [System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault)]
    public bool Trusts { get; init; }

    /// <summary>The archive or snapshot in the <c>spec.bootstrap</c> that it was made from (JSON); null: there was none.</summary>
    public string? Bootstrap { get; init; }

    /// <summary>Encoding and locale, as the agent's variables name them; fixed.</summary>
    public IReadOnlyDictionary<string, string>? InitDb { get; init; }

    /// <summary>Database made for the application; null: none.</summary>
    public string? AppDatabase { get; init; }

    /// <summary>Its owner.</summary>
    public string? AppUser { get; init; }

    /// <summary>URL of the archive that storage writes all the time; null: none.</summary>
    public string? Archive { get; init; }

    /// <summary>The file system of an archive in a folder; null: it has none of its own.</summary>
    public ArchiveDisk? ArchiveDisk { get; init; }

    /// <summary>The archive that it had when an in-place restore put it aside; null once it has run again.</summary>
    public string? FormerArchive { get; init; }

    /// <summary>Of a kept volume that has finished its archive: the URL from which it restores a lost shard. It is not stored.</summary>
    internal string? RepairArchive { get; init; }

    /// <summary>File with the key that the archive is encrypted with; null: it is not.</summary>
    public string? ArchiveKey { get; init; }

    /// <summary>Name of the process that is the primary.</summary>
    public string Primary { get; init; } = "compute";

    /// <summary>Replicas, by name.</summary>
    public IReadOnlyList<ReplicaSpec> Replicas { get; init; } = [];

    /// <summary>Where reads are spread over the replicas; 0: a free port, which is kept.</summary>
    public int ReadPort { get; init; }

    /// <summary>The gateway's port, or the next free one; null: it has no gateway.</summary>
    public int? GatewayPort { get; init; }

    /// <summary>Folders of storage processes that took the place of earlier ones, by name; others have their name.</summary>
    public IReadOnlyDictionary<string, string>? Folders { get; init; }

    /// <summary>Folder of the pool that its copies shall be in; null: each shall have a process of its own.</summary>
    public string? StoragePool { get; init; }

    /// <summary>The quota of each copy in a pool; null: none.</summary>
    public long? StorageSizeBytes { get; init; }

    /// <summary>The disks that are in a pool, by the name of their folder; null: none is.</summary>
    public IReadOnlyDictionary<string, DiskPlacement>? Placements { get; init; }

    /// <summary>Index of the zone of copy 0. The other copies follow in turn.</summary>
    [System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault)]
    public int FirstZone { get; init; }

    /// <summary>The storage process that is being replaced: until that is done, the other copies may know either of two disks as the holder of its place.</summary>
    public string? Replacing { get; init; }

    /// <summary>What it is being made from; null: nothing, or all of it is copied.</summary>
    public RestoredFrom? RestoredFrom { get; init; }

    /// <summary>The ancestry of its volume, for the archive; null: no in-place restore has made the volume.</summary>
    public Control.Restores.VolumeFork? Fork { get; init; }

    /// <summary>Name of the subfolders with its volume's files; null: no major upgrade has given it another volume.</summary>
    public string? VolumeFolder { get; init; }

    /// <summary>The volume by which its gateway is known, which is the one before its first major upgrade; null: its own.</summary>
    public Guid? GatewayVolume { get; init; }

    /// <summary>Its earlier volumes, oldest first; null: none is kept.</summary>
    public IReadOnlyList<KeptVolume>? Kept { get; init; }

    /// <summary>Null unless an upgrade has made its volume, and the snapshot from before is kept.</summary>
    public RollbackPoint? Rollback { get; init; }

    /// <summary>The archive that it follows, read-only; null: it has a primary.</summary>
    public FollowedArchive? Follows { get; init; }

    /// <summary>Null: it has none.</summary>
    public LocalPeerSpec? Peer { get; init; }

    /// <summary>The newest record that names its volume, as its agent has reported it.</summary>
    public Control.Peers.TermRecord? Term { get; init; }

    /// <summary>Identifies a cluster that is a copy of another one, and so holds back its subscriptions; null: it is none.</summary>
    public Guid? CopyId { get; init; }

    /// <summary>It has a window without <c>spec.history</c> too. Clusters of release 0.3.0 and earlier do not.</summary>
    [System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasDefaultHistory { get; init; }

    /// <summary>Copies that must have a record before it counts: 4 of 6, 2 of 3, 1 of 1.</summary>
    public int WriteQuorum => Shape.WriteQuorum;

    /// <summary>Copies that recovery must reach: 3 of 6, 2 of 3, 1 of 1.</summary>
    public int ReadQuorum => Shape.ReadQuorum;

    /// <summary><c>spec.postgres.parameters</c> as text.</summary>
    internal IReadOnlyDictionary<string, string> Parameters
    {
        get => Resource["postgres.parameters"]?.AsObject().ToDictionary(entry => entry.Key, entry => $"{entry.Value}") ?? [];
        init => Resource = Resource.With("postgres.parameters", value.Count == 0 ? null : JsonSerializer.SerializeToNode(value));
    }

    /// <summary><c>spec.postgres.pgHBA</c> as the lines that come before those of <see cref="LocalAuth"/>; null: none.</summary>
    internal string? Hba
    {
        get => Resource["postgres.pgHBA"] is JsonArray { Count: > 0 } rules ? string.Concat(rules.Select(rule => $"{rule}\n")) : null;
        init => Resource = Resource.With("postgres.pgHBA", value is null ? null : new JsonArray([.. value.Split('\n').SkipLast(1)]));
    }

    /// <summary><c>spec.compute.cacheSize</c> in MiB; 0: all that is free.</summary>
    internal int CacheSizeMb
    {
        get => Mebibytes("compute.cacheSize") ?? 0;
        init => Resource = Resource.With("compute.cacheSize", value == 0 ? null : $"{value}Mi");
    }

    /// <summary><c>spec.settings</c>; null: none.</summary>
    internal IReadOnlyDictionary<string, int>? Settings
    {
        get => Resource["settings"]?.AsObject().ToDictionary(entry => entry.Key, entry => (int)entry.Value!);
        init => Resource = Resource.With("settings", value is null ? null : JsonSerializer.SerializeToNode(value));
    }

    /// <summary>The agent's memory for prefetched pages, MiB; null: its default.</summary>
    internal int? PrefetchMb => Mebibytes("compute.prefetchMemory");

    /// <summary>How long the load history is kept, as the agent's variable has it; null: the default.</summary>
    internal string? LoadHistory => LoadRetention.ToVariable((string?)Resource["monitoring.loadHistory"]);

    /// <summary>So many hours back any moment can be restored; 0: everything is kept.</summary>
    internal int ArchiveHours => Resource.Value.RetentionHours() ?? 0;

    /// <summary>Roles, databases and extensions as the agent reads them (JSON); null: none are declared.</summary>
    internal string? Declared => DeclaredObjects.Of(Resource.Value)?.ToJson();

    /// <summary>What the computes are told of the gateway, but for its addresses; null: it has none.</summary>
    internal GatewaySettings? Gateway => GatewayPort is null ? null : GatewaySettings.Of(Resource.Value, []);

    /// <summary>Copies, quorums and protection groups.</summary>
    /// <exception cref="CliException">No quorum is safe for that number of copies.</exception>
    internal VolumeShape Shape => Copies is 1 or 3 or 6 ? VolumeShape.ForCopies(Copies) with { Groups = Groups }
        : throw CliException.Usage($"{Name} cannot have {Copies} copies", "use 6, 3 or 1.");

    /// <summary>Its agent decides whether it is the primary, and <see cref="Follows"/> only repeats that.</summary>
    internal bool IsPaired => Peer is not null || Term is not null;

    /// <summary>A copy is in a pool, or shall be.</summary>
    internal bool IsPooled => StoragePool is not null || Placements is not null;

    /// <summary>The name of each copy's folder, in index order.</summary>
    internal IEnumerable<string> Disks => Enumerable.Range(0, Copies).Select(copy => KeptDisks.DiskOf(this, $"storage-{copy}"));

    /// <summary>Which copies shall hold which pages.</summary>
    internal PageLayout Layout => PageLayouts.Of(Copies, PageCopies ?? Copies, PageShards);

    /// <summary>The source that the cluster still depends on; a cluster that has all its pages and a primary counts as new.</summary>
    internal VolumeOrigin Origin => Follows?.Origin ?? RestoredFrom?.Origin ?? new VolumeOrigin.New();

    /// <summary>The snapshots of its earlier volumes.</summary>
    internal IEnumerable<KeptSnapshot> KeptSnapshots => Kept?.SelectMany(kept => kept.Snapshots) ?? [];

    /// <summary>Held in a supervisor from reading <c>cluster.json</c> until it is saved again.</summary>
    internal static Lock Updating { get; } = new();

    /// <summary>How JSON is written everywhere in this program.</summary>
    public static JsonSerializerOptions Json { get; } = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        DefaultIgnoreCondition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingNull,
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>This spec with the members that the supervisor changes while the cluster runs taken from another.</summary>
    public ClusterSpec WithRuntimeStateOf(ClusterSpec other) => this with
    {
        Builds = other.Builds,
        Primary = other.Primary,
        Replicas = other.Replicas,
        ReadPort = other.ReadPort,
        Follows = other.Follows,
        Term = other.Term,
        CopyId = other.CopyId,
        Folders = other.Folders,
        StoragePool = other.StoragePool,
        StorageSizeBytes = other.StorageSizeBytes,
        Placements = other.Placements,
        Replacing = other.Replacing,
        PageCopies = other.PageCopies,
        PageShards = other.PageShards,
    };

    /// <summary>This spec with another one's volumes, which the supervisor changes in a major upgrade and after it.</summary>
    public ClusterSpec WithVolumesOf(ClusterSpec other) => this with
    {
        Volume = other.Volume,
        Postgres = other.Postgres,
        VolumeFolder = other.VolumeFolder,
        GatewayVolume = other.GatewayVolume,
        RestoredFrom = other.RestoredFrom,
        Fork = other.Fork,
        Kept = other.Kept,
        Rollback = other.Rollback,
    };

    /// <summary>The folder of programs that a major version has last run from; null: it has not run.</summary>
    public string? BuildOf(int major) => Builds?.GetValueOrDefault(major);

    /// <summary>This spec with a major version's folder of programs.</summary>
    public ClusterSpec WithBuild(int major, string bin) =>
        this with { Builds = new Dictionary<int, string>(Builds ?? new Dictionary<int, string>()) { [major] = bin } };

    /// <summary>This spec for a folder that has no earlier volume.</summary>
    public ClusterSpec WithoutUpgrades() => this with { VolumeFolder = null, GatewayVolume = null, Kept = null, Rollback = null };

    /// <summary>Whether that is its present volume or a kept one.</summary>
    public bool Has(Guid volume) => Volume == volume || Kept?.Any(kept => kept.Volume == volume) == true;

    /// <summary>The cluster as it was with the volume that has a snapshot; itself unless that is an earlier one.</summary>
    public ClusterSpec HolderOf(string snapshot) => Kept?.FirstOrDefault(k => k.Snapshots.Any(s => s.Name == snapshot))?.In(this) ?? this;

    /// <summary>This spec with a gateway, on its present port or any free one unless a port is given.</summary>
    internal ClusterSpec WithGateway(int? port = null) =>
        (Resource.Has("gateway") ? this : WithOption("gateway", new JsonObject())) with { GatewayPort = port ?? GatewayPort ?? FreePorts.Take(1)[0] };

    /// <inheritdoc cref="StoredSpec.WithOption"/>
    internal ClusterSpec WithOption(string path, JsonNode? value) => this with { Resource = Resource.WithOption(path, value) };

    /// <summary>Reads cluster.json; null when there is none.</summary>
    /// <exception cref="CliException">It is damaged, or has a newer format.</exception>
    public static ClusterSpec? Load(string file)
    {
        if (File.Exists(file))
        {
            return ClusterFile.Read(file);
        }

        // Between the two renames of an in-place restore, no command may take the folder for a free one.
        var paths = new ClusterPaths(Path.GetDirectoryName(file)!);
        return InPlaceRecord.Unswitched(paths) is { } restore ? throw new CliException(restore.Describe(paths)) : null;
    }

    /// <summary>Writes cluster.json, whole or not at all.</summary>
    public void Save(string file) => WholeFile.Replace(file, ToJson(), isDurable: true);

    internal byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, FileJson.Indented.ClusterSpec);

    /// <exception cref="CliException">It has a parameter that a gateway would ignore.</exception>
    internal void RequireFitsGateway()
    {
        if (LoginPolicy.UnmetOf(Parameters.Keys) is { } parameter)
        {
            throw CliException.Usage($"A gateway, which branches and sleep need too, cannot apply {parameter}", "remove that parameter with up -f.");
        }
    }

    /// <summary>Checks what a person may have chosen.</summary>
    /// <exception cref="CliException">A choice that does not exist.</exception>
    public void Validate()
    {
        if (Copies is not (1 or 3 or 6))
        {
            throw CliException.Usage(
                $"--copies {Copies} has no safe quorum", "use 6 (writes need 4), 3 (writes need 2) or 1 (development).");
        }

        if (Groups is < 1 or > 64)
        {
            throw CliException.Usage($"--groups {Groups} is not possible", "use 1 to 64.");
        }

        if (PageLayoutRules.Options.Problem(Copies, Groups, PageCopies, PageShards) is { } problem)
        {
            throw new CliException($"{problem}.", CliException.WrongUsage);
        }

        if (Postgres is not (17 or 18 or 19))
        {
            throw CliException.Usage($"PostgreSQL {Postgres} is not supported", "use --postgres 17, 18 or 19.");
        }

        try
        {
            if (Archive is not null)
            {
                ObjectStores.Open(Archive).Dispose();
                _ = ObjectSeal.FromFile(ArchiveKey);
            }
        }
        catch (Exception e) when (e is FormatException or IOException or UnauthorizedAccessException)
        {
            throw new CliException($"--archive: {e.Message.TrimEnd('.')}.", CliException.WrongUsage);
        }

        if (Port is < 1 or > 65535)
        {
            throw CliException.Usage($"--port {Port} is not a valid port", "use 1 to 65535.");
        }
    }

    private int? Mebibytes(string path) => Resource[path] is { } size ? (int)(new ResourceQuantity($"{size}").ToDouble() / (1 << 20)) : null;
}
