using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Origins;
using Redoubt.Control.Values;
using Redoubt.Local.Children;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;

namespace Redoubt.Local.Clusters;

/// <summary>What a local cluster is: kept in <c>cluster.json</c>, so that <c>up</c> after <c>down</c> needs no flags.</summary>
public sealed record ClusterSpec
{
    /// <summary>Only a cluster that has had a peer has it. One in a storage pool has 4, one with a <see cref="VolumeFolder"/> has 3, and one with fewer page copies than copies has 2.</summary>
    private const int CurrentFormat = 5;

    /// <summary>Format of the file; one without a number has format 1. A member that a release may neither ignore nor drop needs a new one.</summary>
    public int Format => IsPaired ? CurrentFormat : IsPooled ? 4 : VolumeFolder is not null ? 3 : Layout == PageLayout.Full ? 1 : 2;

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

    /// <summary>PostgreSQL parameters.</summary>
    public IReadOnlyDictionary<string, string> Parameters { get; init; } = new Dictionary<string, string>();

    /// <summary>Lines of pg_hba.conf that come before those of <see cref="LocalAuth"/>; null: none.</summary>
    public string? Hba { get; init; }

    /// <summary>What <c>--auth</c> has chosen; null: each start takes the default.</summary>
    public string? Auth { get; init; }

    /// <summary>Whether it admits loopback without a password. Each start decides that anew.</summary>
    [System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault)]
    public bool Trusts { get; init; }

    /// <summary>The archive or snapshot in the <c>spec.bootstrap</c> that it was made from (JSON); null: there was none.</summary>
    public string? Bootstrap { get; init; }

    /// <summary>Roles, databases and extensions that there shall be, as the agent reads them (JSON); null: none are declared.</summary>
    public string? Declared { get; init; }

    /// <summary>Encoding and locale, as the agent's variables name them; fixed.</summary>
    public IReadOnlyDictionary<string, string>? InitDb { get; init; }

    /// <summary>What the compute may take of the disk, MiB; 0: all that is free.</summary>
    public int CacheSizeMb { get; init; }

    /// <summary>The agent's memory for prefetched pages, MiB; null: its default.</summary>
    public int? PrefetchMb { get; init; }

    /// <summary>The manifest's <c>spec.settings</c>; null: none.</summary>
    public IReadOnlyDictionary<string, int>? Settings { get; init; }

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

    /// <summary>The archive comes from <c>spec.objectStore</c>, and ends when the manifest has none any more.</summary>
    [System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault)]
    public bool ArchiveIsDeclared { get; init; }

    /// <summary>File with the key that the archive is encrypted with; null: it is not.</summary>
    public string? ArchiveKey { get; init; }

    /// <summary>So many hours back any moment can be restored; 0: everything is kept.</summary>
    public int ArchiveHours { get; init; }

    /// <summary>Name of the process that is the primary.</summary>
    public string Primary { get; init; } = "compute";

    /// <summary>Replicas, by name.</summary>
    public IReadOnlyList<ReplicaSpec> Replicas { get; init; } = [];

    /// <summary>Where reads are spread over the replicas; 0: a free port, which is kept.</summary>
    public int ReadPort { get; init; }

    /// <summary>The gateway; null: none. A release that does not know it runs the same database without one.</summary>
    public LocalGatewaySpec? Gateway { get; init; }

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

    /// <summary>The history window that the user chose; null: none. A release that does not know it runs without one.</summary>
    public LocalHistorySpec? History { get; init; }

    /// <summary>It has a window without <see cref="History"/> too. Clusters of release 0.3.0 and earlier do not.</summary>
    [System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasDefaultHistory { get; init; }

    /// <summary>How long the load history is kept, as the agent's variable has it; null: the default.</summary>
    public string? LoadHistory { get; init; }

    /// <summary><see cref="LoadHistory"/> comes from a manifest, and returns to the default when the manifest has it no more.</summary>
    [System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingDefault)]
    public bool LoadHistoryIsDeclared { get; init; }

    /// <summary>Copies that must have a record before it counts: 4 of 6, 2 of 3, 1 of 1.</summary>
    public int WriteQuorum => Shape.WriteQuorum;

    /// <summary>Copies that recovery must reach: 3 of 6, 2 of 3, 1 of 1.</summary>
    public int ReadQuorum => Shape.ReadQuorum;

    /// <summary>Copies, quorums and protection groups.</summary>
    /// <exception cref="CliException">No quorum is safe for that number of copies.</exception>
    internal VolumeShape Shape => Copies is 1 or 3 or 6 ? VolumeShape.ForCopies(Copies) with { Groups = Groups }
        : throw new CliException($"{Name} cannot have {Copies} copies; use 6, 3 or 1.", CliException.WrongUsage);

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

    /// <summary>Reads cluster.json; null when there is none. A member that it lacks gets its default.</summary>
    /// <exception cref="CliException">It is damaged, or has a newer format.</exception>
    public static ClusterSpec? Load(string file)
    {
        if (!File.Exists(file))
        {
            // Between the two renames of an in-place restore, no command may take the folder for a free one.
            var paths = new ClusterPaths(Path.GetDirectoryName(file)!);
            return InPlaceRecord.Unswitched(paths) is { } restore ? throw new CliException(restore.Describe(paths)) : null;
        }

        try
        {
            var members = JsonNode.Parse(File.ReadAllBytes(file), new JsonNodeOptions { PropertyNameCaseInsensitive = true }) as JsonObject
                ?? throw new JsonException("it is not a JSON object");
            RequireKnownFormat(file, members);
            AddDefaults(members);

            // A follower that an earlier release made has not run any subscription yet.
            var spec = members.Deserialize(FileJson.Indented.ClusterSpec);
            return spec is { Follows: not null, CopyId: null } ? spec with { CopyId = spec.Volume } : spec;
        }
        catch (Exception e) when (e is JsonException or ArgumentException) // the latter: a member is there twice
        {
            string folder = Path.GetDirectoryName(file)!.Replace("'", @"'\''", StringComparison.Ordinal);
            throw new CliException(
                $"{file} is damaged ({e.Message}); fix it, or remove the cluster with ./redoubt down --destroy --force --dir '{folder}'");
        }
    }

    /// <summary>Writes cluster.json, whole or not at all.</summary>
    public void Save(string file) =>
        WholeFile.Replace(file, JsonSerializer.SerializeToUtf8Bytes(this, FileJson.Indented.ClusterSpec), isDurable: true);

    /// <summary>Checks what a person may have chosen.</summary>
    /// <exception cref="CliException">A choice that does not exist.</exception>
    public void Validate()
    {
        if (Copies is not (1 or 3 or 6))
        {
            throw new CliException($"--copies {Copies} has no safe quorum; use 6 (writes need 4), 3 (writes need 2) or 1 (development).", CliException.WrongUsage);
        }

        if (Groups is < 1 or > 64)
        {
            throw new CliException($"--groups {Groups} is not possible; use 1 to 64.", CliException.WrongUsage);
        }

        if (PageLayoutRules.Options.Problem(Copies, Groups, PageCopies, PageShards) is { } problem)
        {
            throw new CliException($"{problem}.", CliException.WrongUsage);
        }

        if (Postgres is not (17 or 18 or 19))
        {
            throw new CliException($"PostgreSQL {Postgres} is not supported; use --postgres 17, 18 or 19.", CliException.WrongUsage);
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
            throw new CliException($"--port {Port} is not a valid port; use 1 to 65535.", CliException.WrongUsage);
        }
    }

    private static void RequireKnownFormat(string file, JsonObject members)
    {
        if (members["format"] is not { } given)
        {
            return;
        }

        if (given is not JsonValue value || !value.TryGetValue(out int format) || format < 1)
        {
            throw new JsonException("its format is not a positive number");
        }

        if (format > CurrentFormat)
        {
            throw new CliException($"{file} has format {format}; this program reads up to {CurrentFormat}: use the release that wrote it.");
        }
    }

    /// <remarks>The generated deserializer sets an init-only property that the file lacks to null or 0, whatever its initializer says.</remarks>
    private static void AddDefaults(JsonObject members)
    {
        if (members["name"] is null || members["volume"] is null)
        {
            throw new JsonException("it lacks the name or the volume");
        }

        var defaults = JsonSerializer.SerializeToNode(new ClusterSpec { Name = "", Volume = Guid.Empty }, FileJson.Indented.ClusterSpec)!;
        foreach (var (name, value) in defaults.AsObject())
        {
            members[name] ??= value?.DeepClone();
        }
    }
}
