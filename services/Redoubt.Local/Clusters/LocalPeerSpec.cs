namespace Redoubt.Local.Clusters;

/// <summary>The archive of the cluster with which a local one can switch roles.</summary>
/// <param name="KeyFile">Null: it is not encrypted.</param>
public sealed record LocalPeerSpec(string Url, string? KeyFile);
