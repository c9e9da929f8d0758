using Redoubt.Gateway.Sessions.Pooling;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Pooling;

public sealed class ReportReaderTests
{
    [Fact]
    public void Reports_are_taken_out_wherever_the_stream_is_cut()
    {
        byte[][] messages = [.. "yDyCyyZ".Select((type, i) => new MessageBuilder(type).Bytes("yyyyyyyyy"u8[..(i * 4 % 9)]).ToArray())];
        byte[] stream = [.. messages.SelectMany(message => message)];
        for (int size = 1; size <= stream.Length; size++)
        {
            var (reader, receiver, passed) = (new ReportReader(), new Receiver(), new List<byte>());
            foreach (byte[] piece in stream.Chunk(size))
            {
                passed.AddRange(reader.Filter(piece, new byte[piece.Length], receiver));
            }

            Assert.Equal(messages.Where(message => message[0] == 'y'), receiver.Messages);
            Assert.Equal(messages.Where(message => message[0] != 'y').SelectMany(message => message), passed);
        }
    }

    private sealed class Receiver : ReportReader.IReceiver
    {
        public List<byte[]> Messages { get; } = [];

        public bool TakesAll => false;

        public void Receive(ReadOnlySpan<byte> message) => Messages.Add(message.ToArray());
    }
}
