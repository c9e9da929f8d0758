namespace Redoubt.Protocol.Tests;

public sealed class TailStreamTests
{
    [Fact]
    public void A_message_is_taken_only_when_it_is_whole_and_leaves_what_follows()
    {
        byte[] message = [.. new byte[TailStream.HeaderLength], 1, 2, 3];
        TailStream.WriteHeader(message, TailStream.Gone);
        for (int length = 0; length < message.Length; length++)
        {
            ReadOnlySpan<byte> part = message.AsSpan(0, length);
            Assert.False(TailStream.TryRead(ref part, out _, out _));
            Assert.Equal(length, part.Length);
        }

        ReadOnlySpan<byte> received = (byte[])[.. message, 9];
        Assert.True(TailStream.TryRead(ref received, out uint kind, out var payload));
        Assert.Equal((TailStream.Gone, "010203", "09"), (kind, Convert.ToHexString(payload), Convert.ToHexString(received)));
    }

    [Fact]
    public void A_length_that_no_buffer_holds_is_refused() => Assert.Throws<LogFrameException>(() =>
    {
        ReadOnlySpan<byte> received = [255, 255, 255, 255, 0, 0, 0, 0];
        TailStream.TryRead(ref received, out _, out _);
    });
}
