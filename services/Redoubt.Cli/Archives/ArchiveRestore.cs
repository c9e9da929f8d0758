using Redoubt.Archive;
using Redoubt.Cli.Local;
using Redoubt.Cli.Snapshots;
using Redoubt.Control.Restores;
using Redoubt.Wal;

namespace Redoubt.Cli.Archives;

/// <summary>What makes a cluster begin with a moment of an archive.</summary>
internal static class ArchiveRestore
{
    /// <summary>The cluster as it has to be for that moment.</summary>
    /// <param name="spec">As it is wanted otherwise.</param>
    /// <param name="archive">The archive.</param>
    /// <param name="point">The moment.</param>
    /// <param name="follows">Whether it goes on applying what is archived.</param>
    public static ClusterSpec Of(ClusterSpec spec, ArchiveLocator archive, RestorePoint point, bool follows)
    {
        var volume = Guid.Parse(archive.Archive.Volume);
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

    /// <summary>The line that says where a restore ends, or following begins.</summary>
    public static string Describe(RestorePoint point, bool follows) =>
        $"{(follows ? "Following from" : point.IsEnd ? "The archive ends at" : "Restoring to")} {new Lsn(point.At)}"
        + (point.Time == 0 ? "" : $", newest transaction {Commands.RestoreCommand.Show(point.Time)}");

    /// <summary>Writes its files; it can be started then.</summary>
    public static void Write(ClusterPaths paths, ClusterSpec spec, ArchiveLocator archive, RestorePoint point)
    {
        Directory.CreateDirectory(paths.Logs);
        RestoreFiles.Write(paths, RestoreDocument.FromArchive(archive.Archive.Volume, new ArchivePoint(archive.Url, archive.KeyFile, point.Base.At, point.At)));
        spec.Save(paths.Spec);
    }
}
