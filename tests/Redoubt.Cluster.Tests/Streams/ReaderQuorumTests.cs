namespace Redoubt.Cluster.Tests.Streams;

/// <summary>The cases on PostgreSQL 17 with three copies.</summary>
[Soak]
public sealed class ReaderQuorumTests(ReaderQuorumTests.Fixture shared) : ReaderCases(shared), IClassFixture<ReaderQuorumTests.Fixture>
{
    public sealed class Fixture() : ReaderCluster(postgres: 17, copies: 3, groups: 1);
}
