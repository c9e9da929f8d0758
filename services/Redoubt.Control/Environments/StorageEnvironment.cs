namespace Redoubt.Control.Environments;

/// <summary>The environment variables of one storage process. A null member leaves its variable unset.</summary>
public sealed record StorageEnvironment
{
    /// <summary>Which copy the process holds, from 0.</summary>
    public required int Index { get; init; }

    public required string Zone { get; init; }

    public required string DataDir { get; init; }

    /// <summary><c>host:port</c> for computes and peers.</summary>
    public required string Listen { get; init; }

    /// <summary><c>host:port</c> for status and metrics.</summary>
    public required string HttpListen { get; init; }

    /// <summary>URL of the archive that the process writes.</summary>
    public string? Archive { get; init; }

    /// <summary>URL of an archive that the process only reads, to restore a lost shard.</summary>
    public string? RepairArchive { get; init; }

    public string? ArchiveKeyFile { get; init; }

    /// <summary>Length of the PITR window; 0 keeps everything.</summary>
    public int? ArchiveRetentionHours { get; init; }

    /// <summary>Name of the cluster, which the archive records in its lineage.</summary>
    public string? Cluster { get; init; }

    /// <summary>For a volume created by an in-place restore: its lineage, a <see cref="Restores.VolumeFork"/> as JSON.</summary>
    public string? Fork { get; init; }

    /// <summary>File with a <see cref="Restores.RestoreDocument"/>.</summary>
    public string? RestoreFile { get; init; }

    /// <summary>Length of the history window; 0 keeps none.</summary>
    public long? HistoryWindowMs { get; init; }

    /// <summary>Size limit of the history window; 0 selects the default, a quarter of the volume.</summary>
    public long? HistoryMaxBytes { get; init; }

    /// <summary>Upper bound for the default of <see cref="HistoryMaxBytes"/>; 0 means no bound.</summary>
    public long? HistoryCeilingBytes { get; init; }

    /// <summary>Name of the process that holds a copy.</summary>
    public static string NameOf(int index) => $"storage-{index}";

    /// <summary>The variables. Their order is part of a pod's hash: changing it restarts every pod.</summary>
    public IEnumerable<KeyValuePair<string, string>> ToVariables() => new VariableList
    {
        { Variables.Name, NameOf(Index) },
        { Variables.Index, Index },
        { Variables.Zone, Zone },
        { Variables.DataDir, DataDir },
        { Variables.Listen, Listen },
        { Variables.HttpListen, HttpListen },
        { Variables.Archive, Archive },
        { Variables.RepairArchive, RepairArchive },
        { Variables.ArchiveKeyFile, ArchiveKeyFile },
        { Variables.ArchiveRetentionHours, ArchiveRetentionHours },
        { Variables.RestoreFile, RestoreFile },
        { Variables.Cluster, Cluster },
        { Variables.Fork, Fork },
        { Variables.HistoryWindowMs, HistoryWindowMs },
        { Variables.HistoryMaxBytes, HistoryMaxBytes },
        { Variables.HistoryCeilingBytes, HistoryCeilingBytes },
    };
}
