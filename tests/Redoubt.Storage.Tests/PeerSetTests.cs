using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Tests;

public sealed class PeerSetTests
{
    [Fact]
    public async Task A_copy_at_the_old_address_of_another_answers_only_for_itself()
    {
        await using var volume = await TestVolume.StartAsync(3);
        using var peers = new PeerSet(
            volume.Root, Enumerable.Range(0, 2).Select(copy => new Peer(copy, volume.Options(0).Segments[0], null, new DrillState())));
        await Wait.UntilAsync("an answer", async () => await peers.StatesAsync(0, TestContext.Current.CancellationToken) is [_, ..]);
        Assert.NotNull(peers.LastReport(0));
        Assert.Null(peers.LastReport(1));
    }
}
