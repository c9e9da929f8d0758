using Redoubt.Control.Streams;
using static Redoubt.Streaming.Tests.Sinks.SinkData;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>
/// No other test may run meanwhile. A mock that is stopped binds its port again, and aborts the process if a child that another test
/// is just starting still holds the old socket.
/// </summary>
[Full]
[CollectionDefinition(nameof(KafkaOutageTests), DisableParallelization = true)]
[Collection(nameof(KafkaOutageTests))]
public sealed class KafkaOutageTests
{
    [Fact]
    public async Task Broker_that_is_down_is_waited_for()
    {
        using var kafka = new BundledMock();
        var stream = NewStream(kafka.Address);
        string topic = stream.Topic();
        await using (var sink = stream.Sink())
        {
            await sink.OpenAsync();
            await sink.CommitAsync("n=1", (topic, "k", "1"));
            kafka.Stop();
            await sink.CommitAsync("n=2", (topic, "k", "lost")).FailsAsync(StreamReasons.DestinationUnavailable, kafka.Address);
        }

        await stream.Sink().OnceAsync().FailsAsync(StreamReasons.DestinationUnavailable, "Connection refused).");
        kafka.Start();
        Assert.Equal("n=1", await stream.Sink().OnceAsync("n=2", (topic, "k", "2")));
        Assert.Equal(["1", "2"], (await MockKafka.ReadAsync(kafka.Address, topic)).Select(r => r.Value));
    }
}
