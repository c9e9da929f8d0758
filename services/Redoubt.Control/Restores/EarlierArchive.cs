using System.Text.Json;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Restores;

/// <summary>What an archive holds of earlier clusters with a new cluster's name.</summary>
/// <param name="Volumes">The volumes that such a cluster may have had last, newest first; null or empty: there is none.</param>
internal sealed record EarlierArchive(IReadOnlyList<EarlierVolume>? Volumes = null)
{
    /// <summary>With the value <c>yes</c>, this annotation lets a new cluster start without the data of its name.</summary>
    public const string StartOver = "redoubt.dev/start-over";

    /// <summary>The most entries of <see cref="Volumes"/>. The record must fit into a pod's termination message of 4,096 bytes.</summary>
    public const int MostVolumes = 8;

    /// <summary>
    /// Whether a source can be carried out without a look at the cluster's own archive. A standby writes nothing. A restore from that
    /// very archive refuses to choose among the volumes of several clusters.
    /// </summary>
    /// <param name="own">The object store that the new cluster archives to; null if a command-line option names it instead.</param>
    public static bool IsIrrelevantTo(DatabaseClusterSpec spec, ObjectStoreSpec? own) => spec.Bootstrap.Restore is { } source
        && ((source.Follow == true && spec.Promote is null) || (source.VolumeId is null && PlaceOf(source.ObjectStore) == PlaceOf(own)));

    /// <summary>What the archive holds that a cluster with this source would lack, after "holds"; null: nothing.</summary>
    /// <remarks>Only the newest volume is proof: a manifest that names another may be the one that has made the newest.</remarks>
    public string? LackedBy(BootstrapSpec? source) => Volumes switch
    {
        null or [] => null,
        [var newest, ..] when newest.Id.Equals(source?.Restore?.VolumeId, StringComparison.OrdinalIgnoreCase) => null,
        [var only] => $"volume {only.Id} ({only.Facts})",
        _ => $"several volumes that may be its last: {string.Join(", ", Volumes.Select(volume => $"{volume.Id} ({volume.Facts})"))}",
    };

    /// <summary>
    /// The advice to restore, up to its colon, and the volume for its command. Where the user must choose, that is a placeholder, and a
    /// manifest needs <see cref="StartOver"/> beside it.
    /// </summary>
    public (string Words, string Volume, bool IsChoice) Advice() =>
        Volumes is [var only] ? ("To restore it", only.Id, false) : ("To restore one, with its id for VOLUME", "VOLUME", true);

    /// <summary>Parses a pod's termination message; null if the message is not this record's JSON.</summary>
    public static EarlierArchive? TryParse(string? message) => RestoreJson.TryParse(message ?? "", RestoreJson.Default.EarlierArchive);

    /// <summary>This record as a pod's termination message.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, RestoreJson.Default.EarlierArchive);

    private static (string? Url, string? Endpoint) PlaceOf(ObjectStoreSpec? store) =>
        (store?.Url.TrimEnd('/'), store?.Endpoint?.TrimEnd('/'));
}
