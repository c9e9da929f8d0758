namespace Redoubt.Cluster.Tests.Streams;

/// <summary>The cases on PostgreSQL 18 with two groups.</summary>
public sealed class ReaderTests(ReaderTests.Fixture shared) : ReaderCases(shared), IClassFixture<ReaderTests.Fixture>
{
    public sealed class Fixture() : ReaderCluster(postgres: 18, copies: 1, groups: 2);
}
