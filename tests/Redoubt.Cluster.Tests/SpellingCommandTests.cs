using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>Lines in the spelling of <c>kubectl redoubt</c>, on a local cluster.</summary>
public sealed class SpellingCommandTests
{
    [Fact]
    public async Task A_named_cluster_is_restored_from_its_archive_and_its_branch_is_backed_up()
    {
        await using var clusters = new CommandClusters();
        await clusters.OnAsync("source", "up", "--copies", "1", "--port", FreePort(), "--archive", clusters.Archive, "--detach");
        await clusters.SqlAsync("source", "CREATE TABLE t AS SELECT 7 AS i");
        await clusters.ArchivedAsync();

        await SucceedAsync(["restore", "source", "--dir", clusters.Dir("source"), .. clusters.As("copy")]);
        Assert.Equal("7", await clusters.SqlAsync("copy", "TABLE t"));

        await clusters.OnAsync("source", "branch", "create", "dev");
        Assert.Contains(clusters.Archive, await clusters.OnAsync("source", "branch", "backup", "dev"), StringComparison.Ordinal);
        await clusters.OnAsync("source", "branch", "backup", "dev", "--off");
        Assert.DoesNotContain("backup", await clusters.OnAsync("source", "branch", "list"), StringComparison.OrdinalIgnoreCase);
    }
}
