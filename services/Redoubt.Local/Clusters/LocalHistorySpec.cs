namespace Redoubt.Local.Clusters;

/// <summary>The history window of a local cluster.</summary>
/// <param name="WindowMs">Its length; 0: it is turned off.</param>
/// <param name="MaxBytes">Its size limit on each copy; null: a quarter of the file system.</param>
/// <param name="IsDeclared">It comes from <c>spec.history</c>, and ends when the manifest has none any more.</param>
public sealed record LocalHistorySpec(long WindowMs, long? MaxBytes = null, bool IsDeclared = false);
