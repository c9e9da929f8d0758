using System.Globalization;
using System.Text.Json.Serialization;
using Redoubt.Archive.Bases;
using Redoubt.Protocol;

namespace Redoubt.Archive;

/// <summary>All that a group was at one LSN, as objects of the archive: from there on its log goes on. A base is there when the manifests of all groups are.</summary>
public sealed record BaseManifest
{
    /// <summary>Before the names of all manifests.</summary>
    public const string Folder = "base/";

    /// <summary>Volume id.</summary>
    public required string Volume { get; init; }

    /// <summary>Protection group.</summary>
    public required int Group { get; init; }

    /// <summary>Volume LSN.</summary>
    public required ulong At { get; init; }

    /// <summary>End of the group's last entry at or below it.</summary>
    public required ulong GroupEnd { get; init; }

    /// <summary>Start of the record that ends there; 0: not known.</summary>
    public required ulong RecordStart { get; init; }

    /// <summary>No transaction in it ended later (<c>TimestampTz</c>).</summary>
    public required long Time { get; init; }

    /// <summary>When it was written.</summary>
    public required DateTimeOffset Made { get; init; }

    /// <summary>Major version of PostgreSQL.</summary>
    public required int PgVersion { get; init; }

    /// <summary>Shape of the volume.</summary>
    public required int Copies { get; init; }

    /// <summary>Groups of the volume.</summary>
    public required int Groups { get; init; }

    /// <summary>Pages of relations.</summary>
    public required long Pages { get; init; }

    /// <summary>Ids of the objects with everything else, in their order.</summary>
    public required IReadOnlyList<string> Rows { get; init; }

    /// <summary>The objects with the pages, in key order. Some of the pages have changed since: <see cref="Changes"/>.</summary>
    public required IReadOnlyList<PagePart> Parts { get; init; }

    /// <summary>Pages that changed after their part was written, oldest first. For a part those count that are of a later LSN, and the last one that has a page.</summary>
    public IReadOnlyList<PageChanges> Changes { get; init => field = value ?? []; } = [];

    /// <summary>LSN of the last base backup up to this one that read every page; the WAL between was archived without a gap, by writers
    /// that had proved the archive's history. Null: release 0.3.0 or older wrote it (<see cref="ArchiveTrust"/>).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong? ChainFrom { get; init; }

    /// <summary>Its objects were read back, and its pages compared with another copy's where the volume has one.</summary>
    [JsonIgnore]
    public bool IsConfirmed { get; internal init; }

    /// <summary>It has format 4 (<see cref="SplitManifest"/>).</summary>
    internal bool IsSplit { get; init; }

    /// <summary>Ids of the objects with the free space of heaps. Format 3 has that in <see cref="Rows"/>.</summary>
    internal IReadOnlyList<string> FreeSpace { get; init; } = [];

    /// <summary>Where its objects are.</summary>
    internal string PartFolder => IsSplit ? PartId.Folder(Group) : VolumeArchive.PartFolder(Group);

    /// <summary>Ids of all objects that it needs. Like the lists of packs, it blocks while a large manifest loads.</summary>
    [JsonIgnore]
    public IEnumerable<string> Objects => [.. this.Metadata(), .. Parts.Concat(Changes.SelectMany(c => c.Parts)).Select(p => p.Id)];

    /// <summary>The place in the group's log from which a restore applies it, as a piece without log.</summary>
    [JsonIgnore]
    public LogObject LogStart => new(Group, GroupEnd, GroupEnd, At, Group == 0 ? Time : 0);

    /// <summary>Release 0.3.0 could leave <see cref="Time"/> at 0, which would pass for a time before every recovery target.</summary>
    internal BaseManifest Timed() => Group == 0 && Time == 0 ? this with { Time = Math.Max(0, Wal.TransactionTime.Of(Made)) } : this;

    /// <summary>It can be followed, whoever wrote it.</summary>
    [JsonIgnore]
    public bool IsSound => Group >= 0 && Group < Groups && Groups <= GroupRouter.MaxGroups && Rows?.Contains(null!) == false && AreSound(Parts) && Changes.All(c => c is not null && AreSound(c.Parts));

    /// <summary>The manifest's name.</summary>
    [JsonIgnore]
    public string Name => NameOf(At, Group);

    /// <summary>Name of a manifest.</summary>
    public static string NameOf(ulong at, int group) => string.Create(CultureInfo.InvariantCulture, $"{Folder}{at:x16}-{group}");

    /// <summary>Reads a name; false: it is none of these.</summary>
    public static bool TryParse(string name, out ulong at, out int group)
    {
        (at, group) = (0, 0);
        string[] fields = name.StartsWith(Folder, StringComparison.Ordinal) ? name[Folder.Length..].Split('-') : [];
        return fields.Length == 2 && ulong.TryParse(fields[0], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out at)
            && int.TryParse(fields[1], NumberStyles.None, CultureInfo.InvariantCulture, out group);
    }

    internal static bool AreSound(IReadOnlyList<PagePart>? parts) =>
        parts is PartList || parts?.All(p => p is { First: not null, Id: not null, Keys: not null }) == true;
}

/// <summary>An object with pages that follow each other in key order.</summary>
/// <param name="First">Key of the first (<c>PageKey.Write</c>, hexadecimal).</param>
/// <param name="Id">Made of its contents.</param>
/// <param name="Pages">How many.</param>
/// <param name="At">Volume LSN of a base that has these pages as they are here.</param>
/// <param name="Keys">Made of the keys of its pages.</param>
public sealed record PagePart(string First, string Id, int Pages, ulong At = 0, string Keys = "");

/// <summary>Pages that had changed between two bases.</summary>
/// <param name="At">Volume LSN of the later one.</param>
/// <param name="Parts">Objects with them, in key order.</param>
public sealed record PageChanges(ulong At, IReadOnlyList<PagePart> Parts);

/// <summary>JSON of manifests.</summary>
[JsonSerializable(typeof(BaseManifest))]
[JsonSerializable(typeof(SplitManifest))]
[JsonSerializable(typeof(PagePart[]))]
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
internal sealed partial class ManifestJson : JsonSerializerContext;
