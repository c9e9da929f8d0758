using System.Globalization;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Wal;
using Redoubt.WebConsole.Model;

namespace Redoubt.Cli.Commands.WebConsole;

/// <summary>Turns what a local cluster reports into what the web console shows.</summary>
internal static class LocalViews
{
    public static ClusterView Cluster(ClusterStatus status, ClusterSpec spec) => new()
    {
        Phase = status.Phase,
        Message = status.Message,
        Postgres = status.Postgres,
        Epoch = status.Epoch == 0 ? null : (long)status.Epoch,
        DurableLsn = status.Vdl,
        Copies = status.Copies,
        WriteQuorum = status.WriteQuorum,
        Connection = Connection(status, spec),
        Pools = [.. status.Pooling?.Pools ?? []],
        Members = [.. status.Processes.Where(IsShown).Select(Member)],
        Streams = [.. (status.Streams ?? []).Select(Stream)],
        Archive = spec.Archive is null ? null : Archive(status) with { Url = spec.Archive, KeyFile = spec.ArchiveKey },
        History = History(status, spec),
        Warnings = [.. Warnings(status).Distinct()],
        Activities = [.. Activities(status)],
    };

    /// <summary>Leaves out the branch's URI, which contains its password.</summary>
    public static BranchView Branch(ListedBranch branch, ClusterSpec spec) => new()
    {
        Name = branch.Name,
        Parent = branch.Parent == spec.Name ? null : branch.Parent,
        State = branch.State,
        Message = branch.Message,
        Lsn = branch.Lsn,
        Bytes = branch.Bytes,
        Postgres = branch.Postgres,
        Created = Time(branch.Created),
        Expires = Time(branch.Expires),
        Backup = branch.Backup is not { } backup ? null : new ArchiveView
        {
            Url = backup.Url,
            KeyFile = spec.ArchiveKey,
            From = Time(backup.FromTime),
            To = Time(backup.Time),
            FromLsn = backup.FromLsn,
            ToLsn = backup.Lsn,
            LagSeconds = backup.LagSeconds,
            Problem = backup.State is BranchBackupStatus.Failing or BranchBackupStatus.Stopped ? backup.Message ?? backup.State : null,
        },
    };

    public static SnapshotView Snapshot(Protocol.V1.Snapshot snapshot) => new(
        snapshot.Name,
        "Ready",
        DateTimeOffset.FromUnixTimeMilliseconds(snapshot.CreatedUnixMs),
        new Lsn(snapshot.Lsn).ToString(),
        snapshot.NeededBy.Length > 0 ? $"Needed by {snapshot.NeededBy}" : null);

    private static ConnectionView? Connection(ClusterStatus status, ClusterSpec spec)
    {
        if (status is not { DefaultUri: { } uri, Endpoints: { } endpoints })
        {
            return null;
        }

        var address = new Uri(uri);
        bool hasReplica = spec.Replicas.Any(replica => replica.AsOf is null);
        return new ConnectionView(address.Host, address.Port, spec.AppUser ?? ClusterLogins.Superuser, endpoints.Database ?? "postgres")
        {
            ReadAddress = hasReplica && endpoints.Ro is { } reads ? new Uri(reads).Authority : null,
            PassFile = spec.AppUser is null ? endpoints.PassFile : null,
        };
    }

    /// <summary>The history window; null if it is off. Until storage has reported it, the spec says whether it is off.</summary>
    private static HistoryWindowView? History(ClusterStatus status, ClusterSpec spec)
    {
        if (status.History is { } reported)
        {
            return reported.Window == HistorySpec.Off ? null : HistoryWindowView.Of(reported.Window, reported);
        }

        return WindowSettings.Of(spec).WindowMs > 0 ? HistoryWindowView.Of(null, null) : null;
    }

    private static bool IsShown(ClusterStatus.Member process) =>
        process.Role is ProcessRoles.Primary or ProcessRoles.Replica or ProcessRoles.Gateway or ProcessRoles.Storage;

    private static MemberView Member(ClusterStatus.Member process)
    {
        // False sorts first, so this is an incomplete segment if there is one.
        var worst = process.Segments?.OrderBy(segment => segment.State == SegmentStates.Complete).FirstOrDefault();
        return new MemberView
        {
            Name = process.Name,
            Role = process.Role,
            State = process.State == ProcessStates.Ready ? worst?.State ?? process.State : process.State,
            Message = process.Message ?? worst?.Message,
            Zone = process.Zone,
            Restarts = process.Restarts,
            Lsn = worst?.Scl ?? process.ReplayLsn,
            LagBytes = process.LagBytes,
            LagMs = process.Follows?.LagMs ?? process.LagMs,
            AsOf = process.AsOf,
            Sessions = process.Sessions,
            Disk = process.Disk,
        };
    }

    private static StreamView Stream(StreamListing stream) => new()
    {
        Name = stream.Name,
        State = stream.State,
        Message = stream.Message,
        Database = stream.Database,
        Destination = stream.Destination,
        LagBytes = stream.LagBytes,
        LagSeconds = stream.LagSeconds,
        SlotWarning = stream.SlotWarning,
        Tables = [.. stream.Tables.Select(table => new StreamTableView(table.Name, table.State, table.Message))],
    };

    private static ArchiveView Archive(ClusterStatus status)
    {
        var byGroup = status.Processes.SelectMany(process => process.Segments ?? []).ToLookup(s => (int)s.Group, s => s.Archive);
        var all = byGroup.SelectMany(group => group).OfType<ClusterStatus.ArchiveState>().ToList();
        var window = WindowReport.Common(Enumerable.Range(0, status.Groups).Select(group => byGroup[group].Select(a => a?.Window)));
        return new ArchiveView
        {
            From = window?.FromTime,
            To = window?.ToTime,
            FromLsn = window?.From,
            ToLsn = window?.To,
            LagSeconds = all.Where(archive => archive.IsWriter).Max(archive => (double?)archive.LagMs / 1000),
            EstimatedRestoreSeconds = all.Max(archive => archive.EstimatedRestoreSeconds),
            Problem = all.Select(archive => archive.Problem).FirstOrDefault(problem => problem is not null) ?? window?.Problem,
        };
    }

    private static IEnumerable<string> Warnings(ClusterStatus status)
    {
        List<string?> all = [status.Import is { IsSettled: false, Problem: { } why } import ? $"The {import.Title()} waits: {why}" : null];
        foreach (var process in status.Processes)
        {
            all.AddRange((process.ParametersRejected ?? []).Select(rejected => $"A parameter is not in force: {rejected}"));
            all.AddRange(process.DisabledFeatures ?? []);
            all.AddRange(process.ChangedBySql is { } changes ? [Control.Postgres.DeclaredObjects.DescribeChanges(changes)] : []);
            all.Add(process.CollationMismatches is null ? null : CollationMismatch.Warning);
            all.Add(process.Follows?.Problem is { } problem ? $"Following the archive is stalled: {problem}" : null);
        }

        return all.OfType<string>();
    }

    private static IEnumerable<string> Activities(ClusterStatus status)
    {
        if (status.Import is { IsSettled: false } import)
        {
            yield return $"The {import.Title()} is in the phase {import.Progress()}";
        }

        if (status.Upgrade is { To: { } major } upgrade)
        {
            yield return $"The upgrade to PostgreSQL {major} is in the phase {upgrade.Phase}";
        }

        if (status.Processes.Select(process => process.HeldSubscriptions).FirstOrDefault(held => held is not null) is { } subscriptions)
        {
            yield return HeldSubscription.Describe(subscriptions);
        }
    }

    private static DateTimeOffset? Time(string? text) => text is null ? null : DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);
}
