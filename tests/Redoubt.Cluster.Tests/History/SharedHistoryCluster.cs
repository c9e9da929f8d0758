namespace Redoubt.Cluster.Tests.History;

/// <summary>The tests that share a <see cref="HistoryCluster"/>, one at a time.</summary>
[CollectionDefinition]
public sealed class SharedHistoryCluster : ICollectionFixture<HistoryCluster>;
