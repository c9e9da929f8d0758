using k8s.Models;

namespace Redoubt.EndToEnd.Failover;

/// <summary>The primary's node is lost with a gateway and a branch, while clients write and connect.</summary>
[Collection(Collections.Timed)]
public sealed class LostNodeTests(InstalledFixture installed, FailoverFixture shared) : IClassFixture<FailoverFixture>, IAsyncDisposable
{
    /// <summary>How long a primary answers without being confirmed by storage, and a margin.</summary>
    private static readonly TimeSpan PrimaryLease = TimeSpan.FromSeconds(12);

    private Target Target => installed.Target;

    private LocalCluster Cluster => Target.Local;

    /// <summary>A test that passes has undone its faults.</summary>
    public ValueTask DisposeAsync() =>
        TestContext.Current.TestState?.Result == TestResult.Failed ? new(Cluster.RestoreAsync()) : ValueTask.CompletedTask;

    [Fact]
    public Task A_replica_is_promoted_while_the_cut_off_node_is_still_Ready_and_the_old_primary_never_serves_again() =>
        LoseNodeAsync(Cluster.CutAsync, Cluster.MendAsync, withLeader: false);

    [Fact]
    public Task A_replica_is_promoted_while_the_powered_off_node_of_primary_and_leading_operator_is_still_Ready() =>
        LoseNodeAsync(Cluster.PowerOffAsync, Cluster.PowerOnAsync, withLeader: true);

    [Fact]
    [Soak]
    public Task A_replica_is_promoted_while_the_cut_off_node_of_primary_and_leading_operator_is_still_Ready() =>
        LoseNodeAsync(Cluster.CutAsync, Cluster.MendAsync, withLeader: true);

    private async Task LoseNodeAsync(Func<string, Task> lose, Func<string, Task> bringBack, bool withLeader)
    {
        var database = await shared.DatabaseAsync();
        var (primary, replica) = await database.SettledAsync();
        string node = primary.Spec.NodeName;
        await using var clients = new ServiceClients(Target, database.Database);
        await clients.StartAsync(node);
        await new OperatorPlacement(Target).ArrangeAsync(node, withLeader);
        await Cluster.KeepNodesReadyAsync();
        await using var writer = await database.WriteAsync();
        await using var stale = database.WriteTo(primary);
        await database.NextCommitAsync(stale);
        var before = await database.NextCommitAsync(writer);

        await lose(node);
        var lost = RowWriter.Now;
        var first = await database.CommitOnNewPrimaryAsync(writer, before);
        Assert.Contains(node, await Target.ReadyNodesAsync());
        TestContext.Current.TestOutputHelper?.WriteLine($"next commit after {(first.Acknowledged - lost).TotalSeconds:0.0} s");
        await database.UntilAsync("the status to name the new primary and the lost copy", async () =>
            await database.StatusAsync() is var status
            && (string?)status["primary"] == replica.Name() && (string?)status["segmentsReady"] == "2/3"
            && (await database.Database.ConditionAsync("Ready")).Status == "True");
        Assert.DoesNotContain("NodeStarved", (await database.StatusAsync()).ToJsonString(), StringComparison.Ordinal);
        await clients.VerifyAsync(lost);

        await bringBack(node);
        Assert.Equal(replica.Uid(), (await database.HealthyAsync()).Primary.Uid());
        Assert.Equal(first.Server, (await database.NextCommitAsync(writer)).Server);
        await database.VerifyAsync(writer, stale);
        Assert.DoesNotContain(writer.Commits.Concat(stale.Commits), c => c.Server == before.Server && c.Sent > lost);
        Assert.DoesNotContain(writer.Reads.Concat(stale.Reads), read => read.Server == before.Server && read.Sent > lost + PrimaryLease);
    }
}
