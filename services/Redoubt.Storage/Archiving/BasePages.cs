namespace Redoubt.Storage.Archiving;

/// <summary>A batch of relation pages at a pin, in key order. It may be empty.</summary>
/// <param name="Keys">n × 17 bytes.</param>
/// <param name="Pages">n × 8192 bytes.</param>
/// <param name="ChangedAt">
/// For each page the LSN of its last change, or a later one. <see cref="ulong.MaxValue"/> is always right, and has the page stored again.
/// </param>
internal readonly record struct BasePages(ReadOnlyMemory<byte> Keys, ReadOnlyMemory<byte> Pages, ReadOnlyMemory<ulong> ChangedAt);
