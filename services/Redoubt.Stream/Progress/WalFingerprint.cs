using Redoubt.Wal;

namespace Redoubt.Streaming.Progress;

/// <summary>Identifies a WAL history by one record: a volume with that record has all that led to it (docs/decisions/0151).</summary>
/// <param name="Digest">The digest of the record's bytes, as the reader computes it.</param>
internal sealed record WalFingerprint(Lsn End, string Digest);
