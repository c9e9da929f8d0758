using System.Globalization;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Operator.Planning;

/// <summary>What is told of a snapshot.</summary>
public static class SnapshotPhases
{
    public const string Waiting = "Waiting";
    public const string Ready = "Ready";
    public const string Gone = "Gone";

    /// <summary>Storage keeps it.</summary>
    public static DatabaseSnapshotStatus Taken(DatabaseSnapshot of, Snapshot snapshot, string volumeId, DateTime now) => Status(
        of, Ready, "Kept", $"Storage of {of.Spec.Cluster} keeps this moment", now,
        new DatabaseSnapshotStatus
        {
            Lsn = new Lsn(snapshot.Lsn).ToString(),
            Time = DateTimeOffset.FromUnixTimeMilliseconds(snapshot.CreatedUnixMs).UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture),
            VolumeId = volumeId,
            Pin = snapshot.Id,
        });

    /// <summary>It is not made yet.</summary>
    public static DatabaseSnapshotStatus WaitsFor(DatabaseSnapshot of, string why, DateTime now) => Status(of, Waiting, "NotMade", why, now, new DatabaseSnapshotStatus());

    /// <summary>It was made, and is lost with the volume.</summary>
    public static DatabaseSnapshotStatus Lost(DatabaseSnapshot of, DateTime now) => Status(
        of, Gone, "VolumeGone", $"The volume that kept this moment is gone; its LSN may still be in the archive of {of.Spec.Cluster}. Delete the snapshot", now,
        new DatabaseSnapshotStatus { Lsn = of.Status?.Lsn, Time = of.Status?.Time, VolumeId = of.Status?.VolumeId });

    private static DatabaseSnapshotStatus Status(DatabaseSnapshot of, string phase, string reason, string message, DateTime now, DatabaseSnapshotStatus status)
    {
        var old = of.Status?.Conditions?.FirstOrDefault();
        var holds = phase == Ready ? "True" : "False";
        status.Phase = phase;
        status.Message = message;
        status.Conditions =
        [
            new V1Condition
            {
                Type = ConditionTypes.Ready, Status = holds, Reason = reason, Message = message, ObservedGeneration = of.Metadata.Generation,
                LastTransitionTime = old?.Status == holds ? old.LastTransitionTime : now,
            },
        ];
        return status;
    }
}
