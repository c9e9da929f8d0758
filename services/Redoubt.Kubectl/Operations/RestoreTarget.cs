using System.Globalization;
using System.Text.RegularExpressions;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Values;
using Redoubt.Kubectl.Api;

namespace Redoubt.Kubectl.Operations;

/// <summary>What to restore: a snapshot, or a time or an LSN in the archive. With none of them, the end of the archive.</summary>
internal sealed partial record RestoreTarget(string? Snapshot, DateTimeOffset? Time, string? Lsn)
{
    /// <summary>A time read from the database's clock may be this far ahead of this machine's.</summary>
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    /// <summary>The time as the custom resource takes it (RFC 3339).</summary>
    public string? TimeField => Time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFF'Z'", CultureInfo.InvariantCulture);

    public static bool IsLsn(string text) => LsnSyntax().IsMatch(text);

    /// <summary>Refuses a snapshot that is missing, lost or of another cluster.</summary>
    public async Task CheckSnapshotAsync(ClusterApi api, DatabaseCluster cluster)
    {
        if (Snapshot is null)
        {
            return;
        }

        var found = await api.FindSnapshotAsync(Snapshot) ?? throw CliException.NotFound(
            $"There is no DatabaseSnapshot {Snapshot} in namespace {api.Namespace}", "see kubectl get dbsnap.");
        if (found.Spec.Cluster != cluster.Name())
        {
            throw new CliException($"{Snapshot} is a snapshot of {found.Spec.Cluster}, not of {cluster.Name()}", "name that cluster.");
        }

        if (found.Status is { Phase: "Gone" } gone)
        {
            throw new CliException($"{Snapshot} cannot be restored: {gone.Message}.");
        }
    }

    /// <summary>The error for a time or an LSN of a cluster without an archive.</summary>
    public static CliException NoArchive(string cluster) =>
        new($"{cluster} has no archive (spec.objectStore), so only its snapshots can be restored", "write --snapshot SNAPSHOT.");

    public override string ToString() => this switch
    {
        { Snapshot: not null } => $"snapshot {Snapshot}",
        { Time: { } time } => PointInTime.Format(time),
        _ => Lsn is null ? "the end of the archive" : $"LSN {Lsn}",
    };

    public static DateTimeOffset ParseTime(string text, DateTimeOffset now)
    {
        try
        {
            var time = PointInTime.Parse(text, now);
            return time <= now + ClockSkew
                ? time
                : throw new CliException($"--to-time: {PointInTime.Format(time)} is in the future", "a time without a zone is UTC.");
        }
        catch (FormatException e)
        {
            throw CliException.Usage($"--to-time: {e.Message}");
        }
    }

    [GeneratedRegex(@"^[0-9A-Fa-f]{1,8}/[0-9A-Fa-f]{1,8}\z")]
    private static partial Regex LsnSyntax();
}
