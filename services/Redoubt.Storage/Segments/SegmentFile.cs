using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Rollbacks;
using Redoubt.Storage.Segments.Ledger;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>What a segment persists beside log and pages. Immutable; written whole: temporary file, fsync, rename, fsync of the folder.</summary>
/// <remarks>The file is one header line <c>redoubt-segment FORMAT CRC32C</c> and JSON.</remarks>
internal sealed record SegmentFile
{
    public const string FileName = "segment";

    /// <summary>The newest format: of a root with a branch from the archive. An earlier program would drop that entry.</summary>
    public const int Format = 12;

    /// <summary>Of a root with a branch of a newer major version. An earlier program would drop that entry.</summary>
    public const int FormatWithVersions = 11;

    /// <summary>Of a root whose configuration has partial members.</summary>
    public const int FormatWithShards = 10;

    /// <summary>Of a root whose pins have a <see cref="BackupSetting"/>. An earlier program would drop that.</summary>
    public const int FormatWithBackups = 9;

    /// <summary>Of a root that has a <see cref="Memory"/>. An earlier program would drop that.</summary>
    public const int FormatWithMemory = 8;

    /// <summary>Of a branch, and of an earlier root that has had one. Both keep their pins in a <see cref="PinFile"/>.</summary>
    public const int FormatWithBranches = 7;

    /// <summary>Of every other volume, which earlier programs can open.</summary>
    public const int FormatWithoutBranches = 6;

    /// <summary>The oldest format that is read: it knows no pins and no members.</summary>
    private const int OldestFormat = 3;

    /// <summary>Where the log files are, beside it.</summary>
    public const string LogFolder = "log";

    /// <summary>Shared by all versions of one segment's file.</summary>
    private readonly PinFile _pinFile = new();

    public required string Volume { get; init; }

    public required int Group { get; init; }

    /// <summary>0 until the first epoch fixes it, as the four below.</summary>
    public int PgVersion { get; init; }

    public int Copies { get; init; }

    public int WriteQuorum { get; init; }

    public int ReadQuorum { get; init; }

    public int Groups { get; init; }

    public ulong Epoch { get; init; }

    public string Writer { get; init; } = "";

    public IReadOnlyList<TruncationPoint> Truncations { get; init; } = [];

    /// <summary>Where the log that is kept begins.</summary>
    public ulong BaseEnd { get; init; }

    /// <summary>Start of the record that ends there.</summary>
    public ulong BaseStart { get; init; }

    /// <summary>This disk votes: it is a member, or is in the next set and holds everything that the disk before may have promised.</summary>
    public bool Joined { get; init; }

    /// <summary>The generation since which this disk has voted without a break; 0: since the volume's first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong MemberSince { get; init; }

    /// <summary>Of a root, by volume id: how this disk stands in the branches that it has opened or joined; null: there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Dictionary<string, BranchStanding>? Standings { get; init; }

    /// <summary>While not joined: what must be reached first.</summary>
    public ulong JoinTarget { get; init; }

    /// <summary>While not joined: the pins are known that an earlier copy in its place may have taken.</summary>
    public bool PinsLearned { get; init; }

    /// <summary>Reads below were promised to nobody: versions that only they need may be gone. Never goes back.</summary>
    public ulong Horizon { get; init; }

    /// <summary>A VDL that was heard: everything up to it is durable on a write quorum of every group.</summary>
    public ulong Vdl { get; init; }

    /// <summary>End of this group's last entry at or below it.</summary>
    public ulong GroupVdl { get; init; }

    /// <summary>How far this copy may have acknowledged WAL, in case its log files are lost. Null: only they say it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LogMark? Promised { get; init; }

    /// <summary>Why this copy has taken itself out; empty: it has not.</summary>
    public string Quarantine { get; init; } = "";

    /// <summary>Which folder <c>pages-N</c> is the page store.</summary>
    public int StoreGeneration { get; init; }

    /// <summary>By which configurations name this disk. Made with the file, and anew when the disk is found to be older.</summary>
    public string DiskId { get; init; } = "";

    /// <summary>The newest that was heard; null: none.</summary>
    public StoredConfiguration? Configuration { get; init; }

    /// <summary>Of a root; null: no run has stored any yet.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DiskMemory? Memory { get; init; }

    /// <summary>Null: the volume has not been archived since release 0.3.0, which drops them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HistoryToken[]? ArchiveTokens { get; init; }

    /// <summary>Null: no writer has held WAL here, or release 0.4.0 has dropped the entry.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HeldWal? HeldWal { get; init; }

    /// <summary>Of format 5, until there is a configuration: the disks that replaced the first ones.</summary>
    public List<PlaceHolder> Members { get; init; } = [];

    /// <summary>Of format 5: the id of this disk in <see cref="Members"/>.</summary>
    public string PlaceId { get; init; } = "";

    /// <summary>Pins of snapshots, deleted ones among them.</summary>
    public List<SnapshotPin> Pins { get; init; } = [];

    /// <summary>The volume is a branch, or has had one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsBranched { get; init; }

    /// <summary>On the disk only: where <see cref="Pins"/> are instead.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PinFile.Extent? StoredPins { get; init; }

    private bool HasPinFile => IsBranched || Standings is not null;

    [JsonIgnore]
    public bool HasShape => Copies != 0;

    [JsonIgnore]
    public EpochState EpochState => new(Epoch, new TruncationHistory(Truncations));

    public SegmentFile With(EpochState state) => this with { Epoch = state.Epoch, Truncations = state.History.Points };

    public SegmentFile With(List<SnapshotPin> pins) =>
        this with { Pins = pins, IsBranched = IsBranched || pins.Exists(p => p.IsOfBranch()) };

    /// <summary>This with the shape fixed, or a refusal when it is fixed otherwise.</summary>
    /// <exception cref="ShapeMismatchException">The volume was made with another shape or version.</exception>
    public SegmentFile Fix(int pgVersion, VolumeShape shape)
    {
        if (HasShape)
        {
            var mine = new VolumeShape(Copies, WriteQuorum, ReadQuorum, Groups);
            return mine == shape && PgVersion == pgVersion
                ? this
                : throw new ShapeMismatchException(
                    $"volume {Volume} was created for PostgreSQL {PgVersion} with {mine}; the caller says PostgreSQL {pgVersion} with {shape}");
        }

        return this with
        {
            PgVersion = pgVersion,
            Copies = shape.Copies,
            WriteQuorum = shape.WriteQuorum,
            ReadQuorum = shape.ReadQuorum,
            Groups = shape.Groups,
        };
    }

    /// <summary>The file of a segment's folder; where the folder is empty, it is made.</summary>
    /// <exception cref="LogFormatException">It is another volume's, or what it promised is lost.</exception>
    /// <exception cref="ConfigurationException">The configured shape is not the volume's.</exception>
    public static SegmentFile Open(IDisk disk, string folder, VolumeOptions options, int group, Random random)
    {
        var file = Read(disk, folder) ?? Make(disk, folder, options.Volume, group);

        // What is seen may be the rename of a process that died before it made the name durable: nothing may be built on that yet.
        disk.SyncFolder(folder);
        if (file.Volume != options.Volume || file.Group != group)
        {
            throw new LogFormatException(
                $"{folder} belongs to volume {file.Volume} group {file.Group}, not to {options.Volume} group {group}: use another REDOUBT_DATA_DIR.");
        }

        try
        {
            file = file.HasShape ? file.Fix((int)options.PgVersion, options.Shape) : file;
        }
        catch (ShapeMismatchException e)
        {
            throw new ConfigurationException(e.Message + "; these are fixed when a volume is created.");
        }

        if (string.IsNullOrEmpty(file.DiskId))
        {
            // A new file, or one of an older format: a member of then stays one, and any other disk begins as a learner.
            file = file with { Members = file.Members ?? [], PlaceId = file.PlaceId ?? "" };
            string? member = file.MemberIdOf(options.Index);
            file = file with { DiskId = member ?? random.GetHexString(16, lowercase: true), Joined = member is not null, JoinTarget = 0 };
            file.Write(disk, folder);
        }

        return file;
    }

    /// <summary>The id under which the disk of a file of format 5 is a member; null: it is none.</summary>
    private string? MemberIdOf(int copy)
    {
        string first = Protocol.Configurations.ConfigurationRules.FirstDisk(copy);
        string id = PlaceId.Length > 0 ? PlaceId : first;
        string holder = Members.Find(m => m.Copy == copy)?.Id ?? first;
        return Joined && id == holder ? id : null;
    }

    /// <exception cref="LogFormatException">The file is damaged or of another format.</exception>
    public static SegmentFile? Read(IDisk disk, string folder)
    {
        string path = Path.Combine(folder, FileName);
        if (!disk.FileExists(path))
        {
            return null;
        }

        byte[] bytes = disk.ReadAll(path);
        int newline = Array.IndexOf(bytes, (byte)'\n');
        string[] header = newline < 0 ? [] : Encoding.ASCII.GetString(bytes, 0, newline).Split(' ');
        if (header is not ["redoubt-segment", _, _] || !int.TryParse(header[1], CultureInfo.InvariantCulture, out int format))
        {
            throw new LogFormatException($"{path} is not a segment file; delete the whole folder to rebuild this copy from its peers.");
        }

        if (format is < OldestFormat or > Format)
        {
            throw new LogFormatException($"{path} has format {format}; this program reads {OldestFormat} to {Format}: use {(format > Format ? "a newer" : "the older")} one.")
            {
                IsOtherFormat = true,
            };
        }

        if (header[2] != Crc32C.Compute(bytes.AsSpan(newline + 1)).ToString("x8", CultureInfo.InvariantCulture))
        {
            throw new LogFormatException($"{path} is damaged (CRC); delete the whole folder to rebuild this copy from its peers.");
        }

        var file = JsonSerializer.Deserialize(bytes.AsSpan(newline + 1), SegmentFileJson.Default.SegmentFile);
        return file?.StoredPins is { } extent ? file with { Pins = file._pinFile.Read(disk, folder, extent), StoredPins = null } : file;
    }

    /// <summary>True when this is what the disk holds.</summary>
    public bool IsOn(IDisk disk, string folder)
    {
        var (header, json) = Encode();
        return _pinFile.IsOn(disk, folder) && disk.ReadAll(Path.Combine(folder, FileName)).AsSpan() is var found && found.Length == header.Length + json.Length
            && found.StartsWith(header) && found.EndsWith(json);
    }

    /// <summary>Makes this the durable state.</summary>
    public void Write(IDisk disk, string folder) =>
        _pinFile.Write(disk, folder, HasPinFile ? Pins : [], extent => Replace(disk, folder, extent));

    /// <summary>What the file holds.</summary>
    public (byte[] Header, byte[] Json) Encode() => Encode(_pinFile.Stored);

    private void Replace(IDisk disk, string folder, PinFile.Extent? pins)
    {
        var (header, json) = Encode(pins);
        string path = Path.Combine(folder, FileName), temporary = path + ".new";
        disk.ExpectFile(header.Length + json.Length);
        using (var handle = disk.Open(temporary, create: true))
        {
            handle.Write(header, 0);
            handle.Write(json, header.Length);
            handle.Sync();
        }

        disk.Move(temporary, path);
        disk.SyncFolder(folder);
    }

    private (byte[] Header, byte[] Json) Encode(PinFile.Extent? pins)
    {
        var (format, stored) = HasPinFile ? (FormatWithBranches, this with { Pins = [], StoredPins = pins }) : (FormatWithoutBranches, this);
        format = Pins.Exists(static p => p.IsOverArchive()) ? Format
            : Pins.Exists(static p => p.Branch?.PgVersion is not null) ? FormatWithVersions
            : Configuration?.Members.Any(m => m.Role != MemberRole.Full) == true ? FormatWithShards
            : Pins.Exists(static p => p.Branch?.Backup.Version > 0) ? FormatWithBackups
            : Memory is null ? format : FormatWithMemory;
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(stored, SegmentFileJson.Default.SegmentFile);
        return (Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"redoubt-segment {format} {Crc32C.Compute(json):x8}\n")), json);
    }

    private static SegmentFile Make(IDisk disk, string folder, string volume, int group)
    {
        if (disk.FolderExists(Path.Combine(folder, LogFolder)))
        {
            throw new LogFormatException(
                $"{folder} has log files but no file '{FileName}': its epoch state is lost; delete the whole folder to rebuild this copy from its peers.");
        }

        return new SegmentFile { Volume = volume, Group = group };
    }
}

[JsonSerializable(typeof(SegmentFile))]
[JsonSourceGenerationOptions(WriteIndented = true)]
internal sealed partial class SegmentFileJson : JsonSerializerContext;
