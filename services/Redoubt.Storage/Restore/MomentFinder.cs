using System.Globalization;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Environments;
using Redoubt.Control.Restores;
using Redoubt.Control.Values;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Storage.Restore;

/// <summary>
/// <c>Redoubt.Storage locate</c>: finds a moment in an archive once for all copies that will be made from it, and says which it is. A process of its own, because the operator
/// neither reaches the store nor knows its keys.
/// </summary>
internal static class MomentFinder
{
    /// <summary>Looks, and writes the answer as JSON into the file that <c>REDOUBT_ANSWER_FILE</c> names.</summary>
    /// <exception cref="ConfigurationException">A setting is missing or wrong, or the archive does not hold the moment.</exception>
    public static async Task RunAsync(Settings settings, CancellationToken cancellation)
    {
        string url = settings.Required(Variables.Archive), answer = settings.Required(Variables.AnswerFile);
        string? keyFile = settings.Optional(Variables.ArchiveKeyFile);
        try
        {
            using var store = ObjectStores.Open(url);
            string volume = await VolumeAsync(store, url, settings.Optional(Variables.RestoreVolume), cancellation).ConfigureAwait(false);
            var planner = new RestorePlanner(new VolumeArchive(store, ObjectSeal.FromFile(keyFile), volume));
            var point = settings.Optional(Variables.RestoreFollow) == "on" ? await planner.AtCheckpointAsync(cancellation).ConfigureAwait(false) : await FindAsync(planner, settings.Optional(Variables.RestoreLsn), settings.Optional(Variables.RestoreTime), cancellation).ConfigureAwait(false);
            var found = new LocatedTarget(
                volume, new ArchivePoint(url, keyFile, point.Base.At, point.At), new Lsn(point.At).ToString(),
                point.Time == 0 ? null : TransactionTime.ToMoment(point.Time).ToString("yyyy-MM-ddTHH:mm:ss.FFFFFFFK", CultureInfo.InvariantCulture),
                point.Base.PgVersion, point.Base.Groups);
            await File.WriteAllTextAsync(answer, found.ToJson(), cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ArchiveException or ObjectStoreException or FormatException or IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException(e.Message);
        }
    }

    private static async Task<string> VolumeAsync(IObjectStore store, string url, string? wanted, CancellationToken cancellation)
    {
        var there = (await store.FoldersAsync(cancellation).ConfigureAwait(false)).Where(f => Guid.TryParseExact(f, "D", out _)).ToList();
        string place = url.Split('?')[0];
        return wanted is not null && there.Contains(wanted) ? wanted
            : wanted is not null ? throw new ArchiveException($"{place} holds no archive of volume {wanted}")
            : there.Count == 1 ? there[0]
            : there.Count == 0 ? throw new ArchiveException($"{place} holds no archive")
            : throw new ArchiveException($"{place} holds the archives of {there.Count} volumes; name one: {string.Join(", ", there)}");
    }

    private static Task<RestorePoint> FindAsync(RestorePlanner planner, string? lsn, string? time, CancellationToken cancellation) =>
        lsn is not null
            ? Lsn.TryParse(lsn, out var at) ? planner.AtLsnAsync(at, cancellation) : throw new FormatException($"{lsn} is no LSN; write one such as 0/1A2B3C4")
        : time is null ? planner.EndAsync(cancellation)
        : planner.AtTimeAsync(PointInTime.Parse(time, DateTimeOffset.UtcNow), cancellation);
}
