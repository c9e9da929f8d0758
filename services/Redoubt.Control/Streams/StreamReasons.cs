namespace Redoubt.Control.Streams;

/// <summary>Why a change stream waits or has stopped; also the reasons of its conditions.</summary>
public static class StreamReasons
{
    /// <summary>Waiting: no broker answers, or the folder cannot be written.</summary>
    public const string DestinationUnavailable = "DestinationUnavailable";

    /// <summary>Waiting: the primary or the stream's reader does not answer, or <c>wal_level</c> is not <c>logical</c> yet.</summary>
    public const string DatabaseUnavailable = "DatabaseUnavailable";

    /// <summary>Stopped: Kafka refuses the credentials, the certificate or an operation, or the destination is another stream's.</summary>
    public const string DestinationRefused = "DestinationRefused";

    /// <summary>Stopped: the database does not exist.</summary>
    public const string DatabaseMissing = "DatabaseMissing";

    /// <summary>Stopped: a named table does not exist.</summary>
    public const string TableMissing = "TableMissing";

    /// <summary>Stopped: a table's changes are not in the WAL, or cannot be published.</summary>
    public const string TableUnsupported = "TableUnsupported";

    /// <summary>Stopped: a table has no primary key and no other replica identity.</summary>
    public const string NoReplicaIdentity = "NoReplicaIdentity";

    /// <summary>Stopped: an event is larger than the destination accepts.</summary>
    public const string EventTooLarge = "EventTooLarge";

    /// <summary>Stopped: the primary has no replication slot left for a new stream.</summary>
    public const string NoFreeSlot = "NoFreeSlot";

    /// <summary>Stopped: the slot, its publication or the WAL that it needs is gone, or somebody else has changed them.</summary>
    public const string SlotLost = "SlotLost";

    /// <summary>Stopped: the destination has lost the position or events that it had committed.</summary>
    public const string PositionLost = "PositionLost";

    /// <summary>Stopped: the cluster runs on another volume, as after an in-place restore.</summary>
    public const string VolumeChanged = "VolumeChanged";

    /// <summary>Stopped: a later pod of the stream has opened the destination.</summary>
    public const string Superseded = "Superseded";
}
