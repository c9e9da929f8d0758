using System.Globalization;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;
using static Redoubt.Streaming.Tests.Sinks.SinkData;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>What <see cref="IEventSink"/> promises, the same for every destination.</summary>
public sealed class SinkContractTests
{
    [Fact]
    public async Task Folder_keeps_the_contract()
    {
        var folder = Directory.CreateTempSubdirectory("redoubt-sink");
        try
        {
            await CheckAsync(
                NewStream() with { Kafka = null, Folder = folder.FullName },
                stream => stream.Sink(),
                async topic => await File.ReadAllLinesAsync(Path.Combine(folder.FullName, topic + ".jsonl")));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Kafka_model_keeps_the_contract()
    {
        var kafka = new KafkaModel();
        await CheckAsync(NewStream(), stream => kafka.Sink(stream), topic => Task.FromResult(kafka.Committed(topic).Select(r => r.Value!)));
    }

    /// <summary>The test for a real broker, less what the mock lacks.</summary>
    [Fact]
    [Full]
    public async Task Bundled_mock_keeps_the_contract_but_for_fences_and_aborts()
    {
        using var kafka = new BundledMock();
        await CheckKafkaAsync(kafka.Address, isAtomic: false);
    }

    /// <summary>It leaves three topics whose names begin with <c>test-</c>.</summary>
    [Fact]
    [Full]
    public async Task Real_broker_keeps_the_contract()
    {
        string? brokers = Environment.GetEnvironmentVariable("REDOUBT_TEST_KAFKA");
        Assert.SkipWhen(string.IsNullOrEmpty(brokers), "REDOUBT_TEST_KAFKA names no broker.");
        await CheckKafkaAsync(brokers, isAtomic: true);
    }

    private static Task CheckKafkaAsync(string brokers, bool isAtomic) => CheckAsync(
        NewStream(brokers),
        stream => stream.Sink(),
        async topic => (await MockKafka.ReadAsync(brokers, topic)).Select(r => r.Value!),
        isAtomic);

    private static async Task CheckAsync(
        StreamDefinition stream, Func<StreamDefinition, IEventSink> sinkOf, Func<string, Task<IEnumerable<string>>> read,
        bool isAtomic = true)
    {
        string[] topics = [stream.Topic("a"), stream.Topic("b")];
        var rival = stream with { Id = Guid.NewGuid() };
        EventBatch Numbered(int n) =>
            Batch(Enumerable.Range(0, 20).Select(i => (topics[i % 2], (string?)$"k{i % 5}", (string?)$"{n}.{i}")));
        Task CommitAsync(IEventSink sink, int n, CancellationToken token = default) =>
            sink.CommitAsync(Numbered(n), StateOf($"n={n}"), token);

        // A stream that has committed nothing does not own the destination. Keys outlive commits that do not name them.
        Assert.Equal("", await sinkOf(rival).OnceAsync());
        Assert.Equal("", await sinkOf(stream).OnceAsync("n=0 größe=1 commit=2 gone=3"));
        Assert.Equal("commit=2 gone=3 größe=1 n=0", await sinkOf(stream).OnceAsync("gone= größe=4"));
        Assert.Equal("commit=2 größe=4 n=0", await sinkOf(stream).OnceAsync("commit= größe="));

        int next = 1;
        await using (var first = sinkOf(stream))
        {
            // Another stream is refused, and does not disturb the owner.
            Assert.Equal("n=0", await first.OpenAsync());
            await sinkOf(rival).OnceAsync().FailsAsync(StreamReasons.DestinationRefused, "another stream");
            Assert.Equal(stream.Id, (await Assert.ThrowsAsync<StreamException>(() => sinkOf(rival).OnceAsync())).DestinationOwner);
            await CommitAsync(first, next++);

            // Of two processes of the stream, exactly one can commit.
            await using var second = sinkOf(stream);
            if (isAtomic)
            {
                var refused = await Record.ExceptionAsync(async () => Assert.Equal("n=1", await second.OpenAsync()));
                await (refused is null ? CommitAsync(first, 1000) : Task.FromException(refused))
                    .FailsAsync(StreamReasons.DestinationUnavailable);
                await CommitAsync(refused is null ? second : first, next++);
            }
        }

        // Wherever a commit is interrupted, the state says whether its events are there.
        for (int round = 0; round < 6; round++)
        {
            await using var sink = sinkOf(stream);
            int done = int.Parse((await sink.OpenAsync())["n=".Length..], CultureInfo.InvariantCulture);
            Assert.InRange(done, next - 1, next);
            await CommitAsync(sink, done + 1);
            using var interrupt = new CancellationTokenSource(TimeSpan.FromMilliseconds(round));
            try
            {
                for (next = done + 2; next < done + 50; next++)
                {
                    await CommitAsync(sink, next, interrupt.Token);
                }
            }
            catch (OperationCanceledException)
            {
                // Its outcome is unknown.
            }
        }

        int last = int.Parse((await sinkOf(stream).OnceAsync())["n=".Length..], CultureInfo.InvariantCulture);
        Assert.InRange(last, next - 1, next);
        for (int t = 0; t < topics.Length; t++)
        {
            static int KeyOf(string value) => int.Parse(value.Split('.')[1], CultureInfo.InvariantCulture) % 5;
            var expected = Enumerable.Range(1, last)
                .SelectMany(n => Enumerable.Range(0, 20).Where(i => i % 2 == t).Select(i => $"{n}.{i}"));
            var found = await read(topics[t]);

            // The mock also shows aborted commits: those that were repeated, and the last.
            found = isAtomic ? found : found.Distinct().Where(value => !value.StartsWith($"{last + 1}.", StringComparison.Ordinal));
            Assert.Equal(expected.OrderBy(KeyOf), found.OrderBy(KeyOf));
        }
    }
}
