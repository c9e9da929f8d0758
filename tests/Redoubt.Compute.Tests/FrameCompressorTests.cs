using Redoubt.Compute.Shipping;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

public sealed class FrameCompressorTests
{
    private const int Header = LogStream.BatchHeaderLength;

    private readonly GroupLog _log = new(1, 0);
    private readonly FrameCompressor _compressor = new(new SteppingTime(0));

    [Fact]
    public void A_large_batch_keeps_its_header_and_expands_to_its_frame()
    {
        var shipment = Ship(new byte[100_000]);
        var sent = _compressor.MessageOf(shipment).Span;
        Assert.InRange(sent.Length, Header, 1000);
        Assert.Equal(sent.Length - 4, BitConverter.ToInt32(sent));
        byte[] frame = new byte[CompressedFrame.PeekLength(sent[Header..])!.Value];
        CompressedFrame.Read(sent[Header..], frame);
        Assert.Equal(shipment.Message[4..].ToArray(), (byte[])[.. sent[4..Header], .. frame]);
    }

    [Fact]
    public void A_batch_keeps_its_first_form_because_half_of_it_may_be_sent()
    {
        byte[] noise = new byte[100_000];
        new Random(1).NextBytes(noise);
        List<Shipment> all = [Ship(noise), .. Enumerable.Range(0, 20).Select(_ => Ship(new byte[100_000]))];
        var first = all.ConvertAll(_compressor.MessageOf);
        Assert.Equal(16, first.Count(message => message.Length > noise.Length));
        Assert.Equal(first, all.ConvertAll(_compressor.MessageOf));
    }

    [Fact]
    public void A_writer_that_is_never_idle_spends_an_eighth_of_its_time_on_it()
    {
        var time = new SteppingTime(100);
        var compressor = new FrameCompressor(time);
        int compressed = Enumerable.Range(0, 700).Count(_ => compressor.MessageOf(Ship(new byte[20_000])).Length < 20_000);
        Assert.InRange(100.0 * compressed / time.GetTimestamp(), 0.12, 0.13);
    }

    private Shipment Ship(byte[] body)
    {
        _log.Add(LogEntryKind.WalRecord, new Lsn(_log.ShippedEnd + 8), new Lsn(_log.ShippedEnd + 16), 1, body, 0);
        return _log.Ship(1, 2, 3, 4);
    }

    /// <summary>Moves on by so many milliseconds at each look.</summary>
    private sealed class SteppingTime(int step) : TimeProvider
    {
        private long _now;

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => _now += step;
    }
}
