namespace Redoubt.Storage.Archiving;

/// <summary>The result of a <see cref="HistoryProof"/>.</summary>
internal enum HistoryVerdict
{
    /// <summary>The archive is empty, or has this volume's history.</summary>
    Same,

    /// <summary>This copy cannot decide until it has more WAL.</summary>
    NotYet,

    /// <summary>This copy has removed the WAL that would decide it. Another copy may have that WAL.</summary>
    NoEvidence,

    /// <summary>The archive has WAL that this volume has not written.</summary>
    Differs,
}
