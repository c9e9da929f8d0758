using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Adoption;

/// <summary>
/// Extracts the part of a status that cannot be observed again: which data the object has, and which requests are finished. It omits values
/// that change often, and unfinished requests: those start again, because the data may have changed since the backup.
/// </summary>
internal static class DurableStatus
{
    /// <returns>The record, or null if the object's status names no data yet.</returns>
    public static ObjectRecord? Of(object value) => value switch
    {
        DatabaseCluster { Status: { VolumeId: not null } status } => new() { Cluster = Of(status) },
        DatabaseBranch { Status: { CreatedAt: not null } status } => new() { Branch = Of(status) },
        DatabaseSnapshot { Status: { Lsn: not null } status } =>
            new() { Snapshot = new() { VolumeId = status.VolumeId, Pin = status.Pin, Lsn = status.Lsn, Time = status.Time } },
        ChangeStream { Status: { Slot: not null } status } =>
            new() { Stream = new() { Slot = status.Slot, PodGeneration = status.PodGeneration } },
        _ => null,
    };

    private static DatabaseClusterStatus Of(DatabaseClusterStatus status) => new()
    {
        VolumeId = status.VolumeId,
        StorageGeneration = status.StorageGeneration,
        Copies = status.Copies,

        // Only the fact that the volume was opened is kept. The real epoch changes with every new writer.
        Epoch = status.Epoch > 0 ? 1 : null,
        PostgresVersion = status.PostgresVersion,
        LastGoodComputeImage = status.LastGoodComputeImage,
        LastGoodAgentImage = status.LastGoodAgentImage,
        LastGoodExtensions = status.LastGoodExtensions,
        Restore = status.Restore,
        RestoredTo = status.RestoredTo,
        GatewayVolume = status.GatewayVolume,
        CopyId = status.CopyId,
        Peer = status.Peer is { Record: { } record } peer ? new(peer.Role, peer.Term) { Record = record } : null,
        Upgrade = status.Upgrade switch
        {
            { Phase: UpgradePhases.Switched or UpgradePhases.Complete or UpgradePhases.Failed } ended =>
                ended with { Output = null, Findings = null },
            { Rollback: { } point } => new() { Rollback = point },
            _ => null,
        },
        Import = status.Import is not { } import ? null : import with
        {
            Message = null,
            Problem = null,
            Findings = null,
            Warnings = null,
            Verification = null,
            BytesTotal = null,
            BytesCopied = null,
            LagBytes = null,
            SecondsLeft = null,
        },
    };

    private static DatabaseBranchStatus Of(DatabaseBranchStatus status) => new()
    {
        VolumeId = status.VolumeId,
        RootVolumeId = status.RootVolumeId,
        Lsn = status.Lsn,
        CreatedAt = status.CreatedAt,
        ExpiresAt = status.ExpiresAt,
        Reset = status.Reset,
        Scripts = status.Scripts,
        ScriptsDone = status.ScriptsDone,
        PostgresVersion = status.PostgresVersion,
        PostgresImage = status.PostgresImage,
        Upgrade = status.Upgrade is { } upgrade ? upgrade with { Output = null, Findings = null } : null,
        Detach = status.Detach?.Pin is null ? null : status.Detach,
    };
}
