using System.Globalization;
using k8s.Models;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Control.Streams;
using Redoubt.Kubectl.Api;
using Redoubt.Protocol;
using Redoubt.WebConsole.Model;

namespace Redoubt.Kubectl.Web;

/// <summary>Converts the custom resources into the web console's views.</summary>
internal static class ResourceViews
{
    private const string NotReported = "The operator has not reported on it yet.";

    /// <summary>The operator renews its name and the time in this annotation every 5 minutes.</summary>
    private const string OperatorAnnotation = "redoubt.dev/operator";

    /// <summary>After this long without a renewal, no operator seems to run: two renewals, plus some skew between the clocks.</summary>
    private static readonly TimeSpan LongestSilence = TimeSpan.FromMinutes(12);

    /// <summary>Conditions that are present only while they warn of something.</summary>
    private static readonly string[] WarningConditions =
    [
        ConditionTypes.StorageRolledBack, ConditionTypes.CollationMismatch, ConditionTypes.FeaturesDisabled,
        ConditionTypes.SubscriptionsHeld, ConditionTypes.Orphans, ConditionTypes.ChangedBySql, ConditionTypes.CustomMetricsFailing,
    ];

    public static ClusterView Of(DatabaseCluster cluster, IReadOnlyList<MemberView> members, IEnumerable<ChangeStream> streams)
    {
        var status = cluster.Status ?? new DatabaseClusterStatus();
        string?[] warnings =
        [
            .. WarningConditions.Select(type => cluster.Condition(type)?.Message),
            Unmet(cluster, ConditionTypes.VolumesCanGrow),
            status.Verify?.Last is { Result: VerifyResult.Failed } test ? $"The last test restore has failed: {test.Message}" : null,
        ];
        string?[] activities =
        [
            cluster.Is(ConditionTypes.Progressing) ? cluster.Condition(ConditionTypes.Progressing)!.Message : null,
            cluster.Is(ConditionTypes.MajorUpgrade) ? cluster.Condition(ConditionTypes.MajorUpgrade)!.Message : null,
            status.Import is { IsSettled: false } import ? $"The {import.Title()}: {import.Progress()}" : null,
        ];
        int quorum = VolumeShape.ForCopies(cluster.Spec.Storage.Copies).WriteQuorum;
        var (phase, message) = PhaseOf(status, members, quorum);
        var attended = Time(cluster.GetAnnotation(OperatorAnnotation)?.Split(' ')[^1]);
        string? window = cluster.Spec.History?.Window ?? status.History?.Window;
        return new ClusterView
        {
            Phase = phase,
            Message = message,
            Postgres = status.PostgresVersion ?? cluster.Spec.Postgres.Version,
            Epoch = status.Epoch,
            DurableLsn = status.Vdl,
            Copies = cluster.Spec.Storage.Copies,
            WriteQuorum = quorum,
            Members = members,
            Connection = Connection(cluster),
            Pools = [.. status.Gateway?.Pooling?.Pools ?? []],
            UnattendedSince = DateTimeOffset.UtcNow - attended > LongestSilence ? attended : null,
            IsOutdated = status.ObservedGeneration < cluster.Metadata.Generation,
            Streams = [.. streams.Select(stream => Of(stream, cluster))],
            Archive = cluster.Spec.ObjectStore is not { } store ? null : new ArchiveView
            {
                Url = store.Url,
                From = Time(status.Archive?.FromTime),
                To = Time(status.Archive?.Time),
                FromLsn = status.Archive?.FromLsn,
                ToLsn = status.Archive?.Lsn,
                LagSeconds = status.Archive?.LagSeconds,
                EstimatedRestoreSeconds = status.Archive?.EstimatedRestoreSeconds,
                Problem = cluster.Condition(ConditionTypes.Archiving)?.Reason == "Beginning" ? null
                    : Unmet(cluster, ConditionTypes.Archiving),
            },
            History = window is HistorySpec.Off ? null : HistoryWindowView.Of(window, status.History),
            Warnings = [.. warnings.OfType<string>()],
            Activities = [.. activities.OfType<string>().Where(activity => activity != status.Message)],
        };
    }

    public static BranchView Of(DatabaseBranch branch)
    {
        var status = branch.Status ?? new DatabaseBranchStatus();
        return new BranchView
        {
            Name = branch.Name(),
            Parent = branch.Spec.Parent,
            State = status.Phase ?? BranchPhases.Waiting,
            Message = status.Phase is null ? NotReported
                : status.Conditions?.FirstOrDefault(c => c is { Type: ConditionTypes.Degraded, Status: "True" })?.Message
                    ?? (status.Phase is BranchPhases.Ready or BranchPhases.Sleeping ? null : status.Message),
            Lsn = status.Lsn,
            Bytes = status.Size is null ? null : (long)new ResourceQuantity(status.Size).ToDouble(),
            Postgres = status.PostgresVersion,
            Created = status.CreatedAt?.ToUniversalTime(),
            Expires = status.ExpiresAt?.ToUniversalTime(),
            Backup = status.Backup is not { } backup ? null : new ArchiveView
            {
                Url = backup.Url,
                From = Time(backup.FromTime),
                To = Time(backup.Time),
                FromLsn = backup.FromLsn,
                ToLsn = backup.Lsn,
                LagSeconds = backup.LagSeconds,
                Problem = backup.State == BranchBackupStatus.Failing ? backup.Message : null,
            },
        };
    }

    public static SnapshotView Of(DatabaseSnapshot snapshot) => snapshot.Status is { Phase: { } phase } status
        ? new SnapshotView(snapshot.Name(), phase, Time(status.Time), status.Lsn, phase == "Ready" ? null : status.Message)
        : new SnapshotView(snapshot.Name(), "Waiting", null, null, NotReported);

    private static ConnectionView Connection(DatabaseCluster cluster)
    {
        const int Port = 5432;
        string domain = $"{cluster.Namespace()}.svc";
        return new ConnectionView($"{cluster.WriteService()}.{domain}", Port, cluster.Spec.Database.Owner, cluster.Spec.Database.Name)
        {
            ReadAddress = cluster.Spec.Replicas > 0 ? $"{cluster.Name()}-ro.{domain}:{Port}" : null,
            Secret = cluster.AppSecret(),
        };
    }

    /// <summary>The status may still say that the cluster serves when its pods show that it cannot.</summary>
    private static (string Phase, string? Message) PhaseOf(DatabaseClusterStatus status, IReadOnlyList<MemberView> members, int quorum)
    {
        var primary = members.First(member => member.Role == ProcessRoles.Primary);
        int copies = members.Count(member => member.State is SegmentStates.Complete or SegmentStates.Behind or SegmentStates.Repairing);
        bool isReportedServing = status.Phase?.Split(':')[0] is ClusterPhases.Ready or ClusterPhases.Degraded or ClusterPhases.Sleeping
            or ClusterPhases.Following or ClusterPhases.Importing;
        string? outage = status.Phase switch
        {
            null => NotReported,
            _ when !isReportedServing => null,
            _ when copies < quorum => "Too few storage pods run",
            _ when primary.State is not (ProcessStates.Ready or ProcessStates.Sleeping) =>
                $"The primary {primary.Name} does not serve ({primary.State})",
            _ => null,
        };
        return outage is null ? (status.Phase!, status.Message)
            : new ClusterHealth { Outage = outage, IsNew = status.Phase is null }.Judge();
    }

    private static StreamView Of(ChangeStream stream, DatabaseCluster cluster) => new()
    {
        Name = stream.Name(),
        State = stream.Status?.Phase ?? StreamStates.Starting,
        Message = stream.Status?.Phase is null ? NotReported : stream.Status.Message,
        Database = stream.Spec.Database ?? cluster.Spec.Database.Name,
        Destination = stream.Spec.Kafka is { } kafka
            ? $"kafka://{string.Join(',', kafka.Brokers)}/{stream.Spec.TopicPrefix ?? stream.Name()}"
            : $"folder {stream.Spec.Folder?.Path ?? stream.Name()} on the claim {stream.Spec.Folder?.ClaimName}",
        LagBytes = stream.Status?.LagBytes,
        LagSeconds = stream.Status?.LagSeconds,
        SlotWarning = stream.Status?.Conditions?.FirstOrDefault(c => c is { Type: ChangeStreamStatus.SlotAtRisk, Status: "True" })?.Message,
        Tables = [.. (stream.Status?.Tables ?? []).Select(table => new StreamTableView(table.Name, table.State, table.Message))],
    };

    private static string? Unmet(DatabaseCluster cluster, string type) =>
        cluster.Condition(type) is { Status: "False" } condition ? condition.Message : null;

    private static DateTimeOffset? Time(string? text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time : null;
}
