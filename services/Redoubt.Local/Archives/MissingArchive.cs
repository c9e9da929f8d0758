using System.Globalization;
using Redoubt.Archive.Targets;
using Redoubt.Control.History;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Archives;

/// <summary>Refuses a point-in-time restore of a cluster without an archive, and names the history commands that work instead.</summary>
internal static class MissingArchive
{
    /// <summary>Call it before any other obstacle is named, so that nobody deletes branches for a restore that cannot work.</summary>
    public static void Refuse(ClusterPaths paths, RecoveryTarget? target)
    {
        string? point = target switch
        {
            RecoveryTarget.AtLsn at => at.Lsn.ToString(),
            RecoveryTarget.AtTime at => at.Time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture),
            _ => null,
        };
        if (point is null || paths.TryLoad() is not { Archive: null, Follows: null } spec)
        {
            return;
        }

        var request = new HistoryRequest(HistoryVerb.Recover) { Command = "./redoubt", ClusterArguments = paths.Options(spec.Name) };
        throw CliException.Usage(
            $"{spec.Name} has no archive",
            $"name one with --from. {WithoutArchive.Advice(request, point, spec.AppDatabase ?? "postgres")}");
    }
}
