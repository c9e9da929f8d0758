namespace Redoubt.Compute.Cache;

/// <summary>When a relation came into the log.</summary>
/// <param name="Look">After so many looks at the files.</param>
/// <param name="Lsn">End of the record that made it; 0: before this life.</param>
/// <param name="SequenceEnd">End of a sequence's last record in this life; 0: there was none.</param>
internal readonly record struct LoggedSince(int Look, ulong Lsn, ulong SequenceEnd = 0);
