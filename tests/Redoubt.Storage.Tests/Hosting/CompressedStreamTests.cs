using Redoubt.Protocol;

namespace Redoubt.Storage.Tests.Hosting;

public sealed class CompressedStreamTests
{
    [Fact]
    public async Task Frames_that_expand_beyond_one_write_are_all_acknowledged_without_a_further_batch()
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        var frames = Enumerable.Range(0, 12).Select(i => i % 4 == 0 ? writer.Frame([1]) : Compress(writer.Frame(new byte[300 << 10])));
        foreach (byte[] frame in frames.ToList())
        {
            await writer.SendAsync(0, frame);
        }

        await writer.UntilAcked(0, writer.End);
        Assert.Equal(writer.End, (await volume.StateAsync(0)).Scl);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(7)]
    [InlineData(8)]
    [InlineData(30)]
    public async Task A_damaged_one_ends_the_stream_and_is_not_stored(int at)
    {
        await using var volume = await TestVolume.StartAsync(1);
        await using var writer = new TestWriter(volume, 1);
        await writer.OpenAsync([0]);
        byte[] frame = Compress(writer.Frame(new byte[50_000]));
        frame[at] ^= 0x41;
        await writer.SendAsync(0, frame);
        await writer.Ended(0);
        Assert.Equal(0UL, (await volume.StateAsync(0)).Scl);
    }

    private static byte[] Compress(byte[] frame)
    {
        byte[] compressed = new byte[frame.Length];
        return compressed[..CompressedFrame.Write(frame, compressed)];
    }
}
