using System.Globalization;
using Redoubt.Cluster.Tests.Branches;

namespace Redoubt.Cluster.Tests.History;

/// <summary>A default cluster has a history and no archive.</summary>
[Full]
public sealed class MissingArchiveTests
{
    [Fact]
    public async Task A_restore_to_a_time_names_commands_that_work()
    {
        await using var clusters = new CommandClusters();
        await clusters.OnAsync("new", "up", "--copies", "1", "--port", Commands.FreePort(), "--detach");
        await clusters.SqlAsync("new", "CREATE TABLE t AS SELECT 'kept' v");
        string time = DateTimeOffset.UtcNow.ToString("yyyy-MM-dd HH:mm:ss.ffffff'+00'", CultureInfo.InvariantCulture);
        await clusters.SqlAsync("new", "DROP TABLE t");

        string refusal = (await Commands.RunAsync(["restore", "--in-place", "--to-time", time, "--dir", clusters.Dir("new")])).Error;
        await AdviceTests.FollowAsync(refusal, 0);
        await AdviceTests.FollowAsync(refusal, 1);

        string branch = (await clusters.OnAsync("new", "uri", "--branch", "earlier")).Trim();
        Assert.Equal("kept", await BranchCluster.SqlAsync(branch, "TABLE t"));
        Assert.Equal("kept", await clusters.SqlAsync("new", "TABLE t"));
    }
}
