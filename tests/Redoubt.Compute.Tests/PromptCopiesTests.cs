using Redoubt.Compute.Shipping;

namespace Redoubt.Compute.Tests;

public class PromptCopiesTests
{
    private const long Gone = long.MaxValue;

    [Theory]
    [InlineData(0b001111, 0b001111, 10L, 10L, 10L, 10L, 9L, 9L)]    // as good as any
    [InlineData(0b001111, 0b011011, 10L, 10L, 50L, 10L, 9L, 12L)]   // the slowest gives way to the quickest
    [InlineData(0b001111, 0b101101, 10L, Gone, 50L, 10L, 80L, 60L)] // one that has gone, before one that is slow
    [InlineData(0b001111, 0b001111, 10L, Gone, 10L, 10L, Gone, Gone)]
    public void The_copies_that_get_log_at_once_are_the_quick_ones(int before, int after, params long[] latencies) =>
        Assert.Equal((ulong)after, VolumeWriter.ChoosePrompt((ulong)before, latencies));

    [Fact]
    public void With_a_quorum_of_all_copies_all_get_it_at_once() => Assert.Equal(1ul, VolumeWriter.ChoosePrompt(1, [5]));

    [Fact]
    public void The_distant_ones_of_the_quorum_get_it_first() =>
        Assert.Equal(0b0110ul, VolumeWriter.ChooseDistant(0b1111, [300, 1400, 1300, 400, 9000, long.MaxValue]));

    [Theory]
    [InlineData(2, 0b001111, 3, 10UL, 10UL, 10UL, 20UL, 0UL, 0UL)] // the first that was sent the shipment has answered already
    [InlineData(0, 0b001111, 2, 10UL, 20UL, 20UL, 20UL, 0UL, 0UL)]
    [InlineData(1, 0b001111, 1, 20UL, 20UL, 20UL, 20UL, 0UL, 0UL)] // it was the last to answer
    [InlineData(4, 0b011011, 2, 20UL, 20UL, 10UL, 20UL, 20UL, 0UL)] // the former one gets log late now
    public void The_answer_that_is_awaited_is_of_the_copy_furthest_behind(
        int awaited, int prompt, int former, params ulong[] acknowledged) =>
        Assert.Equal(awaited, VolumeWriter.ChooseDecider((ulong)prompt, acknowledged, former));
}
