using Redoubt.Storage.Hosting;

namespace Redoubt.Storage.Tests.Hosting;

/// <summary>WAL for a replica is held back only while messages would be many.</summary>
public sealed class TailPacingTests
{
    private readonly TailPacing _pacing = new();

    [Fact]
    public void A_thousand_messages_a_second_go_at_once() =>
        Assert.DoesNotContain(Enumerable.Range(0, 5_000), ms => _pacing.PausesAfter(ms));

    [Fact]
    public void A_flood_is_batched_until_it_has_ended()
    {
        int messages = 0;
        for (double ms = 0; ms < 10_000; messages++)
        {
            ms += _pacing.PausesAfter((long)ms) ? TailPacing.PauseMs : 0.1;
        }

        Assert.InRange(messages, 5_000, 7_000);
        Assert.False(_pacing.PausesAfter(12_000));
    }
}
