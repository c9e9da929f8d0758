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
        var time = new SetTime();
        var question = new CostlyQuestion(time);
        int asked = 0;
        for (int scrape = 0; scrape < 100; scrape++, time.Ms += 10_000)
        {
            await question.AskIfDueAsync(isWritten ? $"{scrape}" : "", () =>
            {
                asked++;
                time.Ms += costMs;
                return Task.CompletedTask;
            });
        }

        Assert.Equal(expected, asked);
    }

    private sealed class SetTime : TimeProvider
    {
        public long Ms { get; set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Ms;
    }
}
