namespace Redoubt.Cluster.Tests.Branches;

/// <summary>The tests that share a <see cref="BranchCluster"/>, one at a time.</summary>
[CollectionDefinition]
public sealed class SharedBranchCluster : ICollectionFixture<BranchCluster>;
