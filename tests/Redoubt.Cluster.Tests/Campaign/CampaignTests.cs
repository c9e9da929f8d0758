using System.Diagnostics;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>Clients, replicas, branches, a stream and restores under random drills.</summary>
public sealed class CampaignTests
{
    private const int ShortSeed = 2, LongestShortFaultMs = 3000, LongestFaultMs = 15_000;

    [Fact]
    public async Task Each_errand_meets_a_fault_and_no_answer_is_wrong() =>
        TestContext.Current.TestOutputHelper!.WriteLine(await Episode.RunAsync(Seeds.Choose(ShortSeed), rounds: 8, LongestShortFaultMs));

    [Fact, Soak]
    public async Task An_hour_of_random_drills_gives_no_wrong_answer()
    {
        var clock = Stopwatch.StartNew();
        int seed = Seeds.Choose(ShortSeed);
        do
        {
            TestContext.Current.SendDiagnosticMessage(await Episode.RunAsync(seed++, rounds: 28, LongestFaultMs));
        }
        while (clock.Elapsed < Tier.SoakLength(minutes: 60));
    }
}
