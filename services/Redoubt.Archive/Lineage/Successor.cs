namespace Redoubt.Archive.Lineage;

/// <summary>The volume with which a cluster has gone on after an in-place restore or a major upgrade.</summary>
/// <param name="Record">What its archive says of it.</param>
public sealed record Successor(string Volume, VolumeRecord Record)
{
    /// <summary>It is the volume before, in a newer major version.</summary>
    public bool IsUpgrade { get; init; }

    /// <summary>What that means to a follower of the volume before, without a full stop.</summary>
    public string Warning => IsUpgrade
        ? $"{Record.Cluster ?? "the source cluster"} was upgraded to PostgreSQL {Record.PgVersion} at {VolumeRecord.Show(Record.Began)} "
        + $"and continues as volume {Volume}, so this cluster gets no new WAL"
        : (Record.IsOfReset() ? "the branch was reset" : $"{Record.Cluster ?? "the source cluster"} was restored in place")
        + $" at {VolumeRecord.Show(Record.Began)} and continues as volume {Volume}, so this cluster gets no new WAL and may hold changes "
        + $"that the {(Record.IsOfReset() ? "reset" : "restore")} has undone";
}
