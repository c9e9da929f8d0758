using Redoubt.Wal;

namespace Redoubt.Streaming.Progress;

/// <summary>One WAL record. A volume that has it has the history that led to it (docs/decisions/0151).</summary>
/// <param name="Digest">Of its bytes, as the reader computes it.</param>
internal sealed record WalFingerprint(Lsn End, string Digest);
