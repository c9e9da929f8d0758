using System.Text.Json;
using Redoubt.Cluster.Tests.Branches;
using Redoubt.Cluster.Tests.Streams;
using Redoubt.Control.Peers;

namespace Redoubt.Cluster.Tests.Peers;

/// <summary>What the manual promises of other features when peers switch roles.</summary>
public sealed class SwitchedFeatureTests : IAsyncDisposable
{
    private const string East = TestPair.East, West = TestPair.West;
    private const string Marks = "SELECT string_agg(id::text, ' ' ORDER BY id) FROM marks";

    private readonly TestPair _pair = new();

    private CommandClusters Clusters => _pair.Clusters;

    public ValueTask DisposeAsync() => _pair.DisposeAsync();

    [Full]
    [Fact]
    public async Task A_sleeper_hands_over_its_branch_stays_and_its_stream_misses_no_commit()
    {
        await _pair.StartAsync("--copies", "1", "--gateway");
        await Clusters.SqlAsync(East, "CREATE TABLE marks (id int PRIMARY KEY); INSERT INTO marks VALUES (1)");
        await Clusters.OnAsync(East, "stream", "create", "feed", "--to", $"file://{Clusters.Dir("events")}");
        string branch = JsonElement.Parse(await Clusters.OnAsync(East, "branch", "create", "dev", "-o", "json"))
            .GetProperty("uri").GetString()!;
        Assert.Contains("feed", await _pair.RefusedAsync(East, "demote"), StringComparison.Ordinal);
        await Clusters.OnAsync(East, "demote", "--force");
        await _pair.IsAsync(West, PeerRoles.Primary, 2);

        await Clusters.SqlAsync(West, "INSERT INTO marks VALUES (2)");
        await BranchCluster.SqlAsync(branch, "INSERT INTO marks VALUES (100)");
        await Clusters.OnAsync(West, "sleep");
        await Clusters.OnAsync(West, "demote");
        await _pair.IsAsync(East, PeerRoles.Primary, 3);
        await Clusters.SqlAsync(East, "INSERT INTO marks VALUES (3)");

        Assert.Equal("1 100", await BranchCluster.SqlAsync(branch, Marks));
        var events = await Wait.ForAsync("the last event", () => Task.FromResult(Events()), ids => ids.Contains(3));
        Assert.Equal([1, 2, 3], events);
    }

    [Full]
    [Fact]
    public async Task A_demoted_primary_finds_the_copies_that_have_moved_since_it_started()
    {
        await _pair.StartAsync("--copies", "3");
        foreach (int copy in Enumerable.Range(0, 3))
        {
            await Clusters.OnAsync(East, "storage", "replace", $"storage-{copy}");
        }

        await _pair.DemoteAsync(East);
        await _pair.IsAsync(West, PeerRoles.Primary, 2);
        await Clusters.SqlAsync(West, "CREATE TABLE marks AS SELECT 1 AS id");
        await Clusters.UntilAsync(East, Marks, "1");
    }

    private List<int> Events() =>
        [.. new EventFolder(Clusters.Dir("events")).ReadNew("feed.public.marks")
            .Select(e => e.GetProperty("after").GetProperty("id").GetInt32())];
}
