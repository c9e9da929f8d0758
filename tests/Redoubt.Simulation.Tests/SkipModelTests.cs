namespace Redoubt.Simulation.Tests;

/// <summary>Searches all states of <c>tests/models/skip.pml</c> with Spin.</summary>
public sealed class SkipModelTests
{
    [Theory, Full]
    [InlineData("")]
    [InlineData("-DHALVES")]
    public async Task No_query_sees_a_wrong_page_or_waits_for_the_replay(string switches) =>
        Assert.Contains("errors: 0", await Spin.SearchAsync("skip.pml", switches), StringComparison.Ordinal);

    [Theory, Soak]
    [InlineData("-DFILLER")]
    [InlineData("-DUNBUFFERED")]
    [InlineData("-DDOWNLINK")]
    [InlineData("-DPRUNES")]
    [InlineData("-DHALVES -DFILLER")]
    public Task Nor_does_one_in_the_other_cases(string switches) => No_query_sees_a_wrong_page_or_waits_for_the_replay(switches);

    [Theory, Soak]
    [InlineData("-DBREAK_READ_POINT")]
    [InlineData("-DBREAK_LOOKUP")]
    [InlineData("-DBREAK_MAPPING_LOCK")]
    [InlineData("-DBREAK_VISIBLE")]
    [InlineData("-DBREAK_WHOLE")]
    [InlineData("-DBREAK_DIRTY -DHALVES")]
    [InlineData("-DBREAK_FILE_LOCK -DFILLER")]
    [InlineData("-DBREAK_FILLER -DFILLER")]
    [InlineData("-DBREAK_STORE -DUNBUFFERED")]
    public async Task Without_one_of_the_rules_some_query_does(string switches) =>
        Assert.Contains("assertion violated", await Spin.SearchAsync("skip.pml", switches), StringComparison.Ordinal);
}
