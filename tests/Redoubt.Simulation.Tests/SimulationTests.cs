namespace Redoubt.Simulation.Tests;

public sealed class SimulationTests
{
    [Fact]
    public void Every_promise_holds_in_every_schedule()
    {
        bool isSoak = Environment.GetEnvironmentVariable("REDOUBT_SOAK") == "1";

        // The same ones in every usual run, so that it fails for what was changed; others each time in a long one.
        int schedules = isSoak ? 10_000 : Tier.IsQuick ? 20 : 500, first = isSoak ? Random.Shared.Next(1_000_000_000) : 1;
        var result = Campaign.Run(first, schedules, TestContext.Current.SendDiagnosticMessage);
        Assert.True(
            result.Failures.Count == 0,
            string.Join('\n', result.Failures.Take(10).Select(f => $"./redoubt simulate --seed {f.Seed}: {f.Violation}")));
        Assert.Empty(result.Missed(Profile.Full));

        // Lost leases and restores are too rare for their rates to show in the quick tier's few schedules.
        bool hasRareEvents = Tier.IsQuick ? result.Restored > 0 : result.LeasesLost > schedules / 20 && result.Restored > schedules;
        Assert.True(
            result.Acknowledged > 100 * schedules && result.Opened > 2 * schedules && result.Reads > 20 * schedules && result.Faults > 10 * schedules && result.Believed > 100 * schedules && hasRareEvents,
            $"from seed {first}: the schedules did too little: {result.Acknowledged} records, {result.Opened} writers, {result.Reads} reads, {result.Faults} faults, {result.Believed} times believed, {result.LeasesLost} leases lost, {result.Restored} moments restored");
    }

    [Fact]
    public void Every_promise_holds_through_many_recoveries_and_every_coverage_goal_is_reached()
    {
        int schedules = Tier.IsSoak ? 50_000 : Tier.IsQuick ? 250 : 1000, first = Tier.IsSoak ? Random.Shared.Next(1_000_000_000) : 1;
        var result = Campaign.Run(first, schedules, TestContext.Current.SendDiagnosticMessage, Profile.Light);
        Assert.True(
            result.Failures.Count == 0,
            string.Join('\n', result.Failures.Take(10).Select(f => $"./redoubt simulate --profile light --seed {f.Seed}: {f.Violation}")));
        Assert.Empty(result.Missed(Profile.Light));
        Assert.InRange(result.Opened, 5 * schedules, long.MaxValue);
    }

    [Fact]
    public void Random_trees_of_branches_equal_their_model()
    {
        int schedules = Tier.IsSoak ? 3000 : Tier.IsQuick ? 10 : 40, first = Tier.IsSoak ? Random.Shared.Next(1_000_000_000) : 1;
        var result = Campaign.Run(first, schedules, TestContext.Current.SendDiagnosticMessage, Profile.Branches);
        Assert.True(
            result.Failures.Count == 0,
            string.Join('\n', result.Failures.Take(10).Select(f => $"./redoubt simulate --profile branches --seed {f.Seed}: {f.Violation}")));
        Assert.Empty(result.Missed(Profile.Branches));
        Assert.True(
            result.Branches > 2 * schedules && result.BranchRecords > 20 * schedules && result.BranchReads > 20 * schedules,
            $"from seed {first}: only {result.Branches} branches, {result.BranchRecords} records, {result.BranchReads} reads");
    }

    [Fact]
    public void No_tolerated_loss_costs_a_commit_while_the_layout_of_pages_changes()
    {
        int schedules = Tier.IsSoak ? 3000 : Tier.IsQuick ? 5 : CampaignResult.ShardCoverageFrom;
        int first = Tier.IsSoak ? Random.Shared.Next(1_000_000_000) : 1;
        var result = Campaign.Run(first, schedules, TestContext.Current.SendDiagnosticMessage, Profile.Shards);
        Assert.True(
            result.Failures.Count == 0,
            string.Join('\n', result.Failures.Take(9).Select(f => $"./redoubt simulate --profile shards --seed {f.Seed}: {f.Violation}")));
        Assert.Empty(result.Missed(Profile.Shards));
        Assert.InRange(result.Acknowledged, 100 * schedules, long.MaxValue);
    }

    [Fact]
    public void A_restored_volume_equals_its_model_while_its_base_is_copied()
    {
        int schedules = Tier.IsSoak ? 3000 : 4, first = Tier.IsSoak ? Random.Shared.Next(1_000_000_000) : 1;
        var result = Campaign.Run(first, schedules, TestContext.Current.SendDiagnosticMessage, Profile.Restores);
        var failures = result.Failures.Take(10).Select(f => $"./redoubt simulate --profile restores --seed {f.Seed}: {f.Violation}");
        Assert.True(result.Failures.Count == 0, string.Join('\n', failures));
        Assert.Empty(result.Missed(Profile.Restores));
        Assert.Contains(result.Coverage, reached => reached is { Goal: Goal.FetchedForRoot, Times: > 0 });
    }

    [Fact]
    [Full]
    public void Retention_spares_every_base_backup_that_is_not_retired()
    {
        int schedules = Tier.IsSoak ? 1000 : CampaignResult.ArchiveCoverageFrom, first = Tier.IsSoak ? Random.Shared.Next(1 << 30) : 1;
        var result = Campaign.Run(first, schedules, TestContext.Current.SendDiagnosticMessage, Profile.Archives);
        var failures = result.Failures.Take(10).Select(f => $"./redoubt simulate --profile archives --seed {f.Seed}: {f.Violation}");
        Assert.True(result.Failures.Count == 0, string.Join('\n', failures));
        Assert.Empty(result.Missed(Profile.Archives));
    }

    [Fact]
    [Full]
    public void Every_promise_holds_for_each_volume_of_a_pool_whose_nodes_fail_drain_and_restart()
    {
        int schedules = Tier.IsSoak ? 2000 : CampaignResult.PoolCoverageFrom, first = Tier.IsSoak ? Random.Shared.Next(1 << 30) : 1;
        var result = Campaign.Run(first, schedules, TestContext.Current.SendDiagnosticMessage, Profile.Pools);
        var failures = result.Failures.Take(10).Select(f => $"./redoubt simulate --profile pools --seed {f.Seed}: {f.Violation}");
        Assert.True(result.Failures.Count == 0, string.Join('\n', failures));
        Assert.Empty(result.Missed(Profile.Pools));
    }

    [Theory]
    [InlineData(7)]
    [InlineData(37)] // with branches
    public void A_seed_is_one_history(int seed)
    {
        var (one, other) = (new Schedule(seed), new Schedule(seed));
        Assert.Equal(one.Run(), other.Run());
        Assert.Equal((one.Events, one.Now, one.Acknowledged, one.Reads), (other.Events, other.Now, other.Acknowledged, other.Reads));
    }
}
