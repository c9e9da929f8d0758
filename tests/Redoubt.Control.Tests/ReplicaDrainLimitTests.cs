using Redoubt.Control.Replicas;

namespace Redoubt.Control.Tests;

/// <summary>No session keeps a replica for ever.</summary>
public sealed class ReplicaDrainLimitTests
{
    [Theory]
    [InlineData(1L)]
    [InlineData(null)]
    public async Task A_drain_ends_at_its_limit_while_sessions_are_busy_or_cannot_be_counted(long? busy) =>
        Assert.False(await ReplicaDrain.WaitAsync(TimeSpan.Zero, _ => Task.FromResult(busy), new FastTime(), CancellationToken.None));

    [Fact]
    public async Task A_drain_ends_at_its_limit_when_PostgreSQL_does_not_answer() => Assert.False(
        await ReplicaDrain.WaitAsync(TimeSpan.Zero, _ => new TaskCompletionSource<long?>().Task, new FastTime(), CancellationToken.None));

    private sealed class FastTime : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime / 200, period);
    }
}
