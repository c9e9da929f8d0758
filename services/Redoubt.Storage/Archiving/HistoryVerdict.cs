namespace Redoubt.Storage.Archiving;

/// <summary>What a <see cref="HistoryProof"/> finds.</summary>
internal enum HistoryVerdict
{
    /// <summary>The archive is empty, or has this volume's history.</summary>
    Same,

    /// <summary>This copy cannot tell until it has more WAL.</summary>
    NotYet,

    /// <summary>This copy has removed the WAL that would tell. Another one may have it.</summary>
    NoEvidence,

    /// <summary>The archive has WAL that this volume has not written.</summary>
    Differs,
}
