namespace Redoubt.Streaming.Events;

/// <summary>What a change says of the row as it was.</summary>
internal enum OldTuple
{
    /// <summary>Nothing: an insert, or an update that leaves the replica identity as it is.</summary>
    None,

    /// <summary>The columns of the replica identity; the others read as null.</summary>
    Identity,

    /// <summary>All columns: <c>REPLICA IDENTITY FULL</c>.</summary>
    Full,
}
