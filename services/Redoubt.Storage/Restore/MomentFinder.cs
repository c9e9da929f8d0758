using System.Globalization;
using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Archive.Targets;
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
            var target = TargetOf(settings);
            using var store = ObjectStores.Open(url);
            var catalog = new ArchiveCatalog(store, ObjectSeal.FromFile(keyFile));
            if (settings.Optional(Variables.Cluster) is { } cluster)
            {
                var earlier = await EarlierAsync(catalog, cluster, cancellation).ConfigureAwait(false);
                await File.WriteAllTextAsync(answer, earlier.ToJson(), cancellation).ConfigureAwait(false);
                return;
            }

            string volume = await VolumeAsync(catalog, url, settings.Optional(Variables.RestoreVolume), cancellation).ConfigureAwait(false);
            var finder = new TargetFinder(catalog, Console.WriteLine)
            {
                ConsentBy = settings.Optional(Variables.RestoreUnverified) == "on" ? null : $"annotate the cluster with {LocatedTarget.AllowUnverified}=yes",
            };
            var point = await finder.FindAsync(volume, target, cancellation).ConfigureAwait(false);
            await ProveAsync(new TargetProof(catalog.Open(point.Base.Volume)), point, settings, cancellation).ConfigureAwait(false);
            var found = new LocatedTarget(
                point.Base.Volume, new ArchivePoint(url, keyFile, point.Base.At, point.At), new Lsn(point.At).ToString(),
                point.Time == 0 ? null : TransactionTime.ToMoment(point.Time).ToString("yyyy-MM-ddTHH:mm:ss.FFFFFFFK", CultureInfo.InvariantCulture),
                point.Base.PgVersion, point.Base.Groups)
            {
                Warning = point.Warning,
                Superseded = target is not RecoveryTarget.Latest ? null
                    : (await catalog.SuccessorAsync(volume, cancellation).ConfigureAwait(false))?.Warning ?? await catalog.DoubtOfEndAsync(point, cancellation).ConfigureAwait(false),
            };
            await File.WriteAllTextAsync(answer, found.ToJson(), cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ArchiveException or ObjectStoreException or FormatException or IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException(e.Message);
        }
    }

    private static async Task<EarlierArchive> EarlierAsync(ArchiveCatalog catalog, string cluster, CancellationToken cancellation)
    {
        var volumes = new List<EarlierVolume>();
        foreach (string volume in (await catalog.LastOfAsync(cluster, cancellation).ConfigureAwait(false)).Take(EarlierArchive.MostVolumes))
        {
            volumes.Add(new(volume, string.Join("; ", await catalog.DescribeAsync(volume, cancellation).ConfigureAwait(false))));
        }

        return new(volumes);
    }

    private static Task ProveAsync(TargetProof proof, RestorePoint point, Settings settings, CancellationToken cancellation) =>
        settings.Optional(Variables.RestoreProve) switch
        {
            null => Task.CompletedTask,
            "on" => proof.RequireRestorableAsync(point.Base.At, point.At, cancellation),
            var text when Lsn.TryParse(text, out var replayed) => proof.RequireEndAsync(replayed.Value, cancellation),
            var text => throw new FormatException($"{Variables.RestoreProve} is {text}; write on, or an LSN such as 0/1A2B3C4"),
        };

    private static async Task<string> VolumeAsync(ArchiveCatalog catalog, string url, string? wanted, CancellationToken cancellation)
    {
        await catalog.ListAsync(cancellation).ConfigureAwait(false);
        string place = url.Split('?')[0];
        if (wanted is not null)
        {
            return catalog.Volumes.Contains(wanted) ? wanted : throw new ArchiveException($"{place} holds no archive of volume {wanted}");
        }

        if (await catalog.CurrentAsync(cancellation).ConfigureAwait(false) is { } current)
        {
            return current;
        }

        var choices = new List<string>();
        foreach (string volume in catalog.Volumes)
        {
            choices.Add($"{volume} ({string.Join("; ", await catalog.DescribeAsync(volume, cancellation).ConfigureAwait(false))})");
        }

        throw new ArchiveException(choices.Count == 0 ? $"{place} holds no archive" : $"{place} holds the archives of {choices.Count} volumes; name one: {string.Join(", ", choices)}");
    }

    private static RecoveryTarget TargetOf(Settings settings) =>
        settings.Optional(Variables.RestoreFollow) == "on" ? new RecoveryTarget.Standby()
        : settings.Optional(Variables.RestoreLsn) is { } lsn
            ? Lsn.TryParse(lsn, out var at) ? new RecoveryTarget.AtLsn(at) : throw new FormatException($"{lsn} is not an LSN; write one such as 0/1A2B3C4")
        : settings.Optional(Variables.RestoreTime) is { } time ? new RecoveryTarget.AtTime(PointInTime.Parse(time, DateTimeOffset.UtcNow))
        : new RecoveryTarget.Latest();
}
