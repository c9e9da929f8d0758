namespace Redoubt.Storage.Tests;

/// <summary>A new disk joins members that have granted an epoch, and wait for its truncation.</summary>
public sealed class UnsettledJoinTests
{
    [Fact]
    public async Task It_collects_what_they_hold_beyond_gaps_too()
    {
        await using var volume = await TestVolume.StartAsync(3);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0, 1]);
        await volume.StopAsync(2);
        volume.Wipe(2);

        // Each member gets one of two frames. After its grant it fetches none from the other.
        foreach (int copy in (int[])[0, 1])
        {
            await writer.SendAsync(copy, writer.Frame([1]));
            await Wait.ForAsync("the frame", () => volume.StateAsync(copy), state => state.Held == writer.End);
            await volume.Client(copy).OpenEpochAsync(volume.EpochRequest(2), cancellationToken: TestContext.Current.CancellationToken);
        }

        await volume.StartAsync(2);
        var joined = await Wait.ForAsync("the new disk to vote", () => volume.StateAsync(2), state => state.Joined, state => state.Message);
        Assert.Equal((2UL, writer.End), (joined.Epoch, joined.Scl));
    }
}
