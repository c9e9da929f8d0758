using Redoubt.Protocol;

namespace Redoubt.Storage.Segments;

/// <summary>The partitions and the flushed position of the current page store.</summary>
/// <param name="Held">Its partitions; of a branch, as far as its ancestors hold them too.</param>
/// <param name="Flushed">The LSN that a crash would come back to.</param>
/// <param name="HasLeftovers">Rows of other partitions are still to be deleted.</param>
internal readonly record struct OpenPages(Partitions Held, ulong Flushed, bool HasLeftovers);
