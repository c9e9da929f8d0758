using System.Globalization;
using k8s.Models;

namespace Redoubt.EndToEnd.Failover;

/// <summary>A node that does not come back. REDOUBT_E2E_LOST_SECONDS shortens the ten minutes before it is deleted.</summary>
[Collection(Collections.Alone)]
public sealed class LostNodeSoak(InstalledFixture installed)
{
    private static readonly TimeSpan Absence = TimeSpan.FromSeconds(
        int.Parse(Environment.GetEnvironmentVariable("REDOUBT_E2E_LOST_SECONDS") ?? "600", CultureInfo.InvariantCulture));

    /// <summary>The operator waits five minutes for a deleted node, and then rebuilds its copies one by one.</summary>
    private static readonly TimeSpan RebuildPatience = TimeSpan.FromMinutes(20);

    [Fact]
    [Soak]
    public async Task Six_copies_live_through_the_loss_of_a_node_and_its_deletion_and_become_complete_again()
    {
        var (target, cluster) = (installed.Target, installed.Target.Local);
        await using var database = await ReplicatedDatabase.CreateAsync(target, $"{installed.Namespace}-lost", copies: 6);
        var (primary, replica) = await database.HealthyAsync();
        string node = primary.Spec.NodeName;
        Assert.Equal(2, (await database.Database.PodsAsync("storage")).Count(pod => pod.Spec.NodeName == node));
        await using var writer = await database.WriteAsync();
        var before = await database.NextCommitAsync(writer);
        try
        {
            await cluster.PowerOffAsync(node);
            var lost = RowWriter.Now;
            var first = await database.CommitOnNewPrimaryAsync(writer, before);
            await database.UntilAsync(
                "four copies and a new replica",
                async () => await database.StatusAsync() is var status
                    && (string?)status["segmentsReady"] == "4/6" && (string?)status["replicasReady"] == "1/1"
                    && (string?)status["primary"] == replica.Name());
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5));
            while (RowWriter.Now - lost < Absence && await timer.WaitForNextTickAsync())
            {
                await database.NextCommitAsync(writer);
                Assert.Equal("True", (await database.Database.ConditionAsync("Ready")).Status);
                Assert.Equal("False", (await database.Database.ConditionAsync("StorageHealthy")).Status);
            }

            await cluster.DeleteNodeAsync(node);
            var deleted = RowWriter.Now;
            Assert.Equal(replica.Uid(), (await database.HealthyAsync(RebuildPatience)).Primary.Uid());
            Assert.Equal(6, (await database.Database.PodsAsync("storage")).Count(pod => pod.Serves() && pod.Spec.NodeName != node));
            var last = await database.NextCommitAsync(writer);
            Assert.Equal(first.Server, last.Server);
            await database.VerifyAsync(writer);
            TestContext.Current.TestOutputHelper?.WriteLine(
                $"next commit after {(first.Acknowledged - lost).TotalSeconds:0.0} s; six copies {(last.Sent - deleted).TotalSeconds:0} s "
                + $"after the deletion; {writer.Commits.Count} commits; "
                + $"longest pause after the failover {writer.LongestGap(first.Acknowledged, last.Acknowledged).TotalSeconds:0.0} s");
        }
        finally
        {
            await cluster.RestoreAsync();
        }
    }
}
