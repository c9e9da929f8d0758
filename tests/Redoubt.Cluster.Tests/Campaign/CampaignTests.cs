using System.Diagnostics;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>Clients, replicas, branches, snapshots, a stream and restores under random drills and operations.</summary>
public sealed class CampaignTests
{
    private const int ShortSeed = 2, LongestShortFaultMs = 3000, LongestFaultMs = 15_000, UsualRounds = 16;

    [Fact]
    public async Task Each_errand_meets_a_fault_and_no_answer_is_wrong()
    {
        Feature[] costly = [Feature.Shards, Feature.LayoutChange, Feature.LargeBranch, Feature.Upgrade, Feature.Rollback];
        var features = Enum.GetValues<Feature>().Except([.. costly, Feature.FreedVolume, Feature.StoragePool]).ToHashSet();
        var plan = new EpisodePlan(Seeds.Choose(ShortSeed), features, Rounds: 8, LongestShortFaultMs) { Groups = 2, OperationEvery = 8 };
        var crossings = new Crossings();
        TestContext.Current.TestOutputHelper!.WriteLine($"{await Episode.RunAsync(plan, crossings)}\n{crossings}");
    }

    [Fact, Soak]
    public async Task An_hour_of_random_drills_gives_no_wrong_answer()
    {
        var (clock, crossings, seed) = (Stopwatch.StartNew(), new Crossings(), Seeds.Choose(ShortSeed));
        string? only = Environment.GetEnvironmentVariable("REDOUBT_CAMPAIGN");
        bool isPooled = Environment.GetEnvironmentVariable("REDOUBT_CAMPAIGN_STORAGE_POOL") == "1";
        int rounds = int.TryParse(Environment.GetEnvironmentVariable("REDOUBT_CAMPAIGN_ROUNDS"), out int asked) ? asked : UsualRounds;
        try
        {
            do
            {
                var plan = EpisodePlan.Draw(seed++, only, rounds, LongestFaultMs);
                plan = isPooled ? plan.With(Feature.StoragePool) : plan;
                TestContext.Current.SendDiagnosticMessage(await Episode.RunAsync(plan, crossings));
            }
            while (clock.Elapsed < Tier.SoakLength(minutes: 60));
        }
        finally
        {
            TestContext.Current.SendDiagnosticMessage($"{crossings}");
        }
    }
}
