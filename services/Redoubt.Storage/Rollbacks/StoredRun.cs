namespace Redoubt.Storage.Rollbacks;

/// <summary>One start of a storage process on a disk.</summary>
/// <param name="Id">Random.</param>
/// <param name="FirstVersion">The first that it stored.</param>
internal sealed record StoredRun(ulong Id, ulong FirstVersion);
