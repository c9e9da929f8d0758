using Microsoft.Extensions.Time.Testing;
using Redoubt.Compute.Postgres;

namespace Redoubt.Compute.Tests;

public sealed class CostlyQuestionTests
{
    [Theory]
    [InlineData(5, false, 100)]
    [InlineData(500, true, 100)]
    [InlineData(2000, true, 25)]
    [InlineData(500, false, 2)]
    public async Task Scrapes_repeat_a_query_less_often_the_more_it_costs(int costMs, bool isWritten, int expected)
    {
        var time = new FakeTimeProvider();
        var question = new CostlyQuestion(time);
        int asked = 0;
        for (int scrape = 0; scrape < 100; scrape++, time.Advance(TimeSpan.FromSeconds(10)))
        {
            await question.AskIfDueAsync(isWritten ? $"{scrape}" : "", () =>
            {
                asked++;
                time.Advance(TimeSpan.FromMilliseconds(costMs));
                return Task.CompletedTask;
            });
        }

        Assert.Equal(expected, asked);
    }
}
