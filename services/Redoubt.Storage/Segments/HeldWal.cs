namespace Redoubt.Storage.Segments;

/// <summary>The WAL that a writer has asked a copy to keep.</summary>
/// <param name="Epoch">The writer's. The hold ends with it.</param>
/// <param name="From">The first LSN; 0: the writer has released it.</param>
internal sealed record HeldWal(ulong Epoch, ulong From);
