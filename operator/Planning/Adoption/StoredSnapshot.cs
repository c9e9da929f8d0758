using System.Text.Json.Serialization;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Planning.Adoption;

/// <summary>A snapshot that storage holds for a DatabaseSnapshot.</summary>
/// <param name="ObjectName">Name of the DatabaseSnapshot that it was taken for.</param>
/// <param name="Lsn">Everything that ends at or below it is in the snapshot.</param>
public sealed record StoredSnapshot(
    [property: JsonPropertyName("pin")] string Pin,
    [property: JsonPropertyName("name")] string Name,
    [property: JsonPropertyName("object")] string ObjectName,
    [property: JsonPropertyName("lsn")] ulong Lsn,
    [property: JsonPropertyName("created")] long CreatedUnixMs)
{
    /// <summary>The prefix of <see cref="Snapshot.NeededBy"/> in every release. The object's name follows.</summary>
    public const string NeededByPrefix = "DatabaseSnapshot ";

    /// <summary>Its object, unlike others, was gone when its kept volume was listed. 0.3.0 deleted no snapshot there.</summary>
    [JsonPropertyName("leftOver")] public bool? IsLeftOver { get; init; }

    public static List<StoredSnapshot> Among(IEnumerable<Snapshot> all) =>
    [
        .. all.Where(s => s.Name.StartsWith(Names.StoredSnapshotPrefix, StringComparison.Ordinal))
            .Select(s => new StoredSnapshot(
                s.Id, s.Name, s.NeededBy.Replace(NeededByPrefix, "", StringComparison.Ordinal), s.Lsn, s.CreatedUnixMs)),
    ];

    public Snapshot ToSnapshot() => new() { Id = Pin, Name = Name, Lsn = Lsn, CreatedUnixMs = CreatedUnixMs };
}
