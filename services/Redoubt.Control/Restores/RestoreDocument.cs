using System.Text.Json;
using System.Text.Json.Serialization;

namespace Redoubt.Control.Restores;

/// <summary>
/// The file that <c>REDOUBT_RESTORE_FILE</c> names: where storage copies a new volume's pages from. The operator and the command line
/// write it.
/// </summary>
public sealed record RestoreDocument
{
    /// <summary>Id of the source volume.</summary>
    public string Volume { get; init; } = "";

    /// <summary>Id of the pin that keeps the snapshot's page versions until all are copied.</summary>
    public string? Pin { get; init; }

    /// <summary>Name of the snapshot, for messages.</summary>
    public string? Snapshot { get; init; }

    /// <summary>Endpoints of the source's storage processes. When none answers, storage reads this file again for new ones.</summary>
    public IReadOnlyList<Uri>? Segments { get; init; }

    /// <summary>Folder with a client certificate for the source volume; null without TLS.</summary>
    public string? TlsDir { get; init; }

    /// <summary>The recovery target; null when the source is a snapshot.</summary>
    public ArchivePoint? Archive { get; init; }

    /// <summary>True once all copies have all pages, so that the source is no longer needed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Done { get; init; }

    /// <summary>The number of protection groups of the snapshot's volume; 0: as many as the new volume has.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Groups { get; init; }

    /// <summary>The new volume's ancestry; null unless it takes the place of another volume of the same cluster.</summary>
    public VolumeFork? Fork { get; init; }

    /// <summary>
    /// True if the source is the branch of a major upgrade, so that clients are waiting for the new volume. Storage may then start before
    /// the file has a <see cref="Pin"/>. It also puts off copying pages, to leave the CPU to the first primary.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Upgrade { get; init; }

    /// <summary>Whether it names a source or says that none is needed.</summary>
    [JsonIgnore]
    public bool IsUsable => this is { Done: true } or { Archive: not null } or { Pin: not null, Segments.Count: > 0 }
        or { Upgrade: true, Segments.Count: > 0 };

    public static RestoreDocument FromArchive(string volume, ArchivePoint point) => new() { Volume = volume, Archive = point };

    /// <summary>A restore from a snapshot that the storage processes at <paramref name="endpoints"/> hold.</summary>
    public static RestoreDocument FromSnapshot(
        string volume, string? pin, string name, IEnumerable<string> endpoints, string? tlsDir, int groups) => new()
        {
            Volume = volume,
            Pin = pin,
            Snapshot = name,
            Segments = [.. endpoints.Select(endpoint => new Uri(endpoint))],
            TlsDir = tlsDir,
            Groups = groups,
        };

    /// <summary>A restore that has copied all pages.</summary>
    public static RestoreDocument Finished(string volume) => new() { Volume = volume, Done = true };

    public static RestoreDocument Parse(ReadOnlySpan<byte> json) =>
        JsonSerializer.Deserialize(json, RestoreJson.Default.RestoreDocument) ?? throw new JsonException("It is not a JSON object.");

    public string ToJson() => JsonSerializer.Serialize(this, RestoreJson.Default.RestoreDocument);
}
