namespace Redoubt.Simulation.Tests;

/// <summary>Searches all states of <c>tests/models/membership.pml</c> with Spin.</summary>
public sealed class MembershipModelTests
{
    [Theory, Full]
    [InlineData("-DLOST")]
    [InlineData("-DV=4 -DLEASE")]
    public async Task No_state_loses_a_commit_or_renews_a_fenced_lease(string switches) =>
        Assert.Contains("errors: 0", await SearchAsync(switches), StringComparison.Ordinal);

    [Theory, Soak]
    [InlineData("")]
    [InlineData("-DV=4 -DLEASE -DLOST")]
    public Task Nor_does_one_of_the_other_cases(string switches) => No_state_loses_a_commit_or_renews_a_fenced_lease(switches);

    [Theory, Soak]
    [InlineData("-DBREAK_JOINT")]
    [InlineData("-DBREAK_JOIN -DLOST")]
    [InlineData("-DBREAK_FENCE -DLOST")]
    [InlineData("-DBREAK_STORED -DV=4 -DLEASE")]
    public async Task Without_one_of_the_rules_some_state_does(string switches) =>
        Assert.Contains("assertion violated", await SearchAsync(switches), StringComparison.Ordinal);

    private static Task<string> SearchAsync(string switches) => Spin.SearchAsync("membership.pml", switches, "-E");
}
