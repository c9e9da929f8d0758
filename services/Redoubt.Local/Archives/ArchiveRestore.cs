using System.Globalization;
using Redoubt.Archive;
using Redoubt.Archive.Targets;
using Redoubt.Control.Restores;
using Redoubt.Local.Clusters;
using Redoubt.Wal;

namespace Redoubt.Local.Archives;

/// <summary>What makes a cluster begin with a moment of an archive.</summary>
internal static class ArchiveRestore
{
    /// <summary>Finds the point for <c>restore</c> and for <c>up -f</c>, and says which it is. Changes nothing.</summary>
    /// <returns>The archive, which the caller disposes of, and the point.</returns>
    /// <exception cref="CliException">The archive does not hold what is asked for.</exception>
    public static async Task<(ArchiveLocator Archive, RestorePoint Point)> FindAsync(RestoreRequest request, CancellationToken cancellation)
    {
        var archive = await ArchiveLocator.OpenAsync(request.Url, request.KeyFile, request.Volume, cancellation, asksWhich: request.AsksWhichVolume);
        try
        {
            var finder = new TargetFinder(archive.Catalog, Console.Error.WriteLine)
            {
                ConsentBy = request.AllowsUnverified ? null : "run ./redoubt restore with --allow-unverified",
                IsVolumeImplied = (request.Volume is null || request.IsVolumeImplied) && !request.Url.Contains(archive.Archive.Volume, StringComparison.OrdinalIgnoreCase),
            };
            var point = await archive.AskAsync(named => finder.FindAsync(named.Volume, request.Target, cancellation), request.Understood);
            RequireSame("PostgreSQL", request.Postgres, point.Base.PgVersion);
            RequireSame("groups:", request.Groups, point.Base.Groups);
            Console.WriteLine(Describe(point, request.Follows));
            if (request.Understood is not null)
            {
                Console.WriteLine(request.Understood);
            }

            return (archive, point);
        }
        catch
        {
            archive.Dispose();
            throw;
        }
    }

    /// <exception cref="CliException">The source has another number than the one asked for.</exception>
    public static void RequireSame(string what, int? asked, int has)
    {
        if (asked is not null && asked != has)
        {
            throw CliException.Usage($"The source has {what} {has}, not {asked}", $"write {has}.");
        }
    }

    /// <summary>The cluster as it has to be for that moment.</summary>
    /// <param name="spec">As it is wanted otherwise.</param>
    /// <param name="archive">The archive.</param>
    /// <param name="point">The moment.</param>
    /// <param name="follows">Whether it goes on applying what is archived.</param>
    public static ClusterSpec Of(ClusterSpec spec, ArchiveLocator archive, RestorePoint point, bool follows)
    {
        var volume = Guid.Parse(point.Base.Volume);
        return spec with
        {
            Postgres = point.Base.PgVersion,
            Copies = point.Base.Copies,
            Groups = point.Base.Groups,
            CopyId = spec.Volume,
            RestoredFrom = new RestoredFrom(archive.Url, null, volume, new Lsn(point.At).ToString(), null, null),
            Follows = follows ? new FollowedArchive(archive.Url, volume, archive.KeyFile) : null,
        };
    }

    /// <summary>A <c>TimestampTz</c> for people.</summary>
    public static string Show(long time) => TransactionTime.ToMoment(time).ToString("yyyy-MM-dd HH:mm:ss.ffffff'+00'", CultureInfo.InvariantCulture);

    /// <summary>The line that says where a restore ends, or following begins.</summary>
    private static string Describe(RestorePoint point, bool follows) =>
        $"{(follows ? "Following from" : point.IsEnd ? "The archive ends at" : "Restoring to")} {new Lsn(point.At)}"
        + (point.Time == 0 ? "" : $", newest transaction {Show(point.Time)}");

    /// <summary>Writes its files; it can be started then.</summary>
    public static void Write(ClusterPaths paths, ClusterSpec spec, ArchiveLocator archive, RestorePoint point)
    {
        _ = Toolchain.UserFolders.CreatePrivate(paths.Folder);
        Directory.CreateDirectory(paths.Logs);
        RestoreFiles.Write(paths, RestoreDocument.FromArchive(point.Base.Volume, new ArchivePoint(archive.Url, archive.KeyFile, point.Base.At, point.At)));
        spec.Save(paths.Spec);
    }
}
