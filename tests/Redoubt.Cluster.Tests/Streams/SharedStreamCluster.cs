namespace Redoubt.Cluster.Tests.Streams;

/// <summary>The tests that share a <see cref="StreamCluster"/>, one at a time.</summary>
[CollectionDefinition]
public sealed class SharedStreamCluster : ICollectionFixture<StreamCluster>;
