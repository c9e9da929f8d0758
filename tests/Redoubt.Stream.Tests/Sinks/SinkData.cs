using System.Buffers;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>Batches, states and streams for the sinks' tests, as text.</summary>
internal static class SinkData
{
    /// <summary>A stream with a prefix of its own.</summary>
    public static StreamDefinition NewStream(string? brokers = null)
    {
        var id = Guid.NewGuid();
        return new StreamDefinition
        {
            Name = "test",
            Id = id,
            Database = "postgres",
            TopicPrefix = $"test-{id:N}",
            Kafka = new KafkaTarget { Brokers = brokers?.Split(',') ?? [] },
        };
    }

    public static string Topic(this StreamDefinition stream, string table = "t") => $"{stream.TopicPrefix}.public.{table}";

    public static IEventSink Sink(this StreamDefinition stream, string? secrets = null) =>
        EventSinks.Create(stream, secrets, NullLogger.Instance);

    /// <summary>Its events have the positions (0xAB, 0), (0xAB, 1) and so on.</summary>
    public static EventBatch Batch(params IEnumerable<(string Topic, string? Key, string? Value)> events)
    {
        var batch = new EventBatch();
        foreach (var (topic, key, value) in events)
        {
            batch.Bytes.Write(Encoding.UTF8.GetBytes(key + value));
            batch.Add(topic, new EventPosition(0xAB, batch.Count), Encoding.UTF8.GetByteCount(key ?? ""));
        }

        return batch;
    }

    /// <summary>Returns the state as <c>KEY=VALUE</c> in order of the keys, with spaces between.</summary>
    public static async Task<string> OpenAsync(this IEventSink sink) => string.Join(
        ' ',
        (await sink.OpenAsync(CancellationToken.None))
            .Select(v => $"{v.Key}={Encoding.UTF8.GetString(v.Value)}").Order(StringComparer.Ordinal));

    public static Dictionary<string, byte[]> StateOf(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => Encoding.UTF8.GetBytes(pair[1]));

    public static Task CommitAsync(this IEventSink sink, string state, params IEnumerable<(string, string?, string?)> events) =>
        sink.CommitAsync(Batch(events), StateOf(state), CancellationToken.None);

    /// <summary>Throws what the sink has against a snapshot into a topic.</summary>
    public static async Task RequireAsync(this IEventSink sink, string topic, TopicUse use)
    {
        if (await sink.ObstacleAsync([(topic, use)], CancellationToken.None) is { } obstacle)
        {
            throw obstacle;
        }
    }

    /// <summary>Opens a sink, commits, and closes it.</summary>
    /// <returns>The state that it found.</returns>
    public static async Task<string> OnceAsync(
        this IEventSink sink, string state = "", params IEnumerable<(string, string?, string?)> events)
    {
        await using (sink)
        {
            string found = await sink.OpenAsync();
            await sink.CommitAsync(state, events);
            return found;
        }
    }

    /// <summary>Asserts a failure's reason, and that its message is one line with the given words.</summary>
    public static async Task<string> FailsAsync(this Task call, string reason, params string[] words)
    {
        var failure = await Assert.ThrowsAsync<StreamException>(() => call);
        Assert.True(reason == failure.Reason, $"{failure.Reason}, not {reason}: {failure.Message}");
        Assert.Matches(@"^[^\n]*\.\z", failure.Message);
        Assert.All(words, word => Assert.True(failure.Message.Contains(word, StringComparison.Ordinal), failure.Message));
        TestContext.Current.TestOutputHelper?.WriteLine(failure.Message);
        return failure.Message;
    }
}
