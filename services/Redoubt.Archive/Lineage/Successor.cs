namespace Redoubt.Archive.Lineage;

/// <summary>The volume on which a cluster continued after an in-place restore or a major upgrade.</summary>
public sealed record Successor(string Volume, VolumeRecord Record)
{
    /// <summary>True if it continues the previous volume in a newer major version.</summary>
    public bool IsUpgrade { get; init; }

    /// <summary>The warning for a follower of the previous volume, without a full stop.</summary>
    public string Warning
    {
        get
        {
            string cluster = Record.Cluster ?? "the source cluster";
            string since = $"at {VolumeRecord.Show(Record.Began)} and continues as volume {Volume}, so this cluster gets no new WAL";
            return this switch
            {
                { IsUpgrade: true } => $"{cluster} was upgraded to PostgreSQL {Record.PgVersion} {since}",
                _ when Record.IsOfReset() => $"the branch was reset {since} and may hold changes that the reset has undone",
                _ => $"{cluster} was restored in place {since} and may hold changes that the restore has undone",
            };
        }
    }
}
