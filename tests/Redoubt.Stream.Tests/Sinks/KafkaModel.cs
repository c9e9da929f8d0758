using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>
/// Kafka's transactions in memory. A new producer fences the old one and aborts its open transaction. Readers stop at the last stable
/// offset and skip aborted records. A commit's marker is as late as Kafka allows: it arrives when a reader waits, or the next one begins.
/// Topics follow Kafka's rules for names, replicas and the size of a record batch, with its defaults.
/// </summary>
internal sealed class KafkaModel
{
    /// <summary>A batch's header, and the least that a record with the position header adds to its key and value.</summary>
    private const int FramingBytes = 61 + 58;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Topic> _topics = [];
    private readonly Dictionary<string, int> _epochs = [];
    private readonly List<Transaction> _unmarked = [];
    private long _offset;

    /// <summary>Asked before every call of every client.</summary>
    public Func<ModelStep, ModelFault> Fault { get; set; } = _ => ModelFault.None;

    /// <summary>Readers also get open and aborted records, as from librdkafka's mock.</summary>
    public bool ShowsAborted { get; init; }

    /// <summary>The brokers' <c>message.max.bytes</c>, for topics without a limit of their own.</summary>
    public int MaxMessageBytes { get; set; } = 1_048_588;

    public int Brokers { get; set; } = 1;

    /// <summary>Whether the stream's user may change a topic's settings.</summary>
    public bool AllowsAlterConfigs { get; set; } = true;

    /// <summary>The brokers' <c>CreateTopicPolicy</c>.</summary>
    public Func<NewTopic, bool> Allows { get; set; } = _ => true;

    /// <summary>Topics that the stream's user may not describe.</summary>
    public HashSet<string> Hidden { get; } = [];

    public IReadOnlyList<string> Topics => Locked(() => _topics.Keys.Order(StringComparer.Ordinal).ToList());

    /// <summary>Transactions that keep read_committed consumers waiting.</summary>
    public int OpenTransactions => Locked(() => _unmarked.Count(t => t.IsCommitted is null));

    /// <summary>The product's sink on this model.</summary>
    public IEventSink Sink(StreamDefinition definition, ILogger? logger = null, long? generation = null) => new KafkaSink(
        definition with { Kafka = definition.Kafka ?? new KafkaTarget { Brokers = [] } },
        () => new Client(this, KafkaNames.TransactionalId(definition.TopicPrefix)),
        logger ?? NullLogger.Instance,
        generation);

    /// <summary>What a read_committed consumer gets in the end, in the order in which it was written.</summary>
    public IReadOnlyList<ModelRecord> Committed(string topic) => Locked(() =>
        (_topics.GetValueOrDefault(topic)?.Log ?? []).Where(IsShown)
            .Select(e => new ModelRecord(Text(e.Key), Text(e.Value), e.Partition, e.Position)).ToList());

    /// <summary>Creates a topic or changes its settings, as an administrator does.</summary>
    public void SetTopic(string topic, int partitions, string? cleanupPolicy = "delete") => Locked(() => _topics[topic] = new Topic(
        partitions, 1, new() { [TopicSettings.CleanupPolicyName] = cleanupPolicy }, _topics.GetValueOrDefault(topic)?.Log ?? []));

    /// <summary>The settings that a topic has of its own. They can be changed.</summary>
    public Dictionary<string, string?> SettingsOf(string topic) => Locked(() => _topics[topic].Settings);

    public int ReplicasOf(string topic) => Locked(() => _topics[topic].Replicas);

    public void DeleteTopic(string topic) => Locked(() => _topics.Remove(topic));

    /// <summary>Drops all but a topic's newest records, as retention does.</summary>
    public void Retain(string topic, int records) => Locked(() =>
        _topics[topic].Log.RemoveAll(new HashSet<Entry>(_topics[topic].Log.SkipLast(records)).Contains));

    /// <summary>Leaves of the stable records the last committed one of each key, unless it is a tombstone.</summary>
    public void Compact(string topic) => Locked(() =>
    {
        var stable = _topics[topic].Log.TakeWhile(e => !_unmarked.Contains(e.Transaction)).ToHashSet();
        var kept = stable.Where(IsShown).GroupBy(e => Text(e.Key)).Select(g => g.MaxBy(e => e.Offset)!).Where(e => e.Value.Length > 0);
        stable.ExceptWith(kept.ToList());
        return _topics[topic].Log.RemoveAll(stable.Contains);
    });

    private static string? Text(byte[] bytes) => bytes.Length == 0 ? null : Encoding.UTF8.GetString(bytes);

    private static StreamException Unavailable(string message) => new(StreamReasons.DestinationUnavailable, message);

    private bool IsShown(Entry entry) => ShowsAborted || entry.Transaction.IsCommitted == true;

    private T Locked<T>(Func<T> work)
    {
        lock (_gate)
        {
            return work();
        }
    }

    private TopicSettings Effective(Topic topic)
    {
        return new TopicSettings(
            topic.Settings.GetValueOrDefault(TopicSettings.CleanupPolicyName, "delete"),
            Number(TopicSettings.MaxMessageBytesName) ?? MaxMessageBytes,
            Number(TopicSettings.SegmentBytesName) ?? 1 << 30);

        int? Number(string name) =>
            topic.Settings.GetValueOrDefault(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
    }

    private TopicRefusal? Create(NewTopic topic, bool validateOnly)
    {
        string? other = _topics.Keys.FirstOrDefault(name => name.Replace('_', '.') == topic.Name.Replace('_', '.'));
        var refusal = other == topic.Name ? null
            : other is not null ? new TopicRefusal(ErrorCode.TopicException, $"collides with existing topic: {other}")
            : topic.Replicas > Brokers ? new TopicRefusal(ErrorCode.InvalidReplicationFactor, $"only {Brokers} broker(s) are registered")
            : Allows(topic) ? null : new TopicRefusal(ErrorCode.PolicyViolation, "against the policy");
        if (refusal is null && !validateOnly)
        {
            var settings = topic.Settings.ToDictionary(setting => setting.Key, string? (setting) => setting.Value);
            _topics.TryAdd(topic.Name, new Topic(topic.Partitions ?? 4, topic.Replicas ?? 1, settings, []));
        }

        return refusal;
    }

    private sealed record Topic(int Partitions, int Replicas, Dictionary<string, string?> Settings, List<Entry> Log);

    private sealed record Entry(string Topic, int Partition, byte[] Key, byte[] Value, EventPosition? Position, Transaction Transaction)
    {
        public long Offset { get; init; }
    }

    private sealed class Transaction(string id)
    {
        public string Id => id;

        public bool? IsCommitted { get; set; }
    }

    private sealed class Client(KafkaModel kafka, string id) : IKafkaClient, IKafkaTopics
    {
        private readonly List<Entry> _queued = [];
        private Transaction? _transaction;
        private int? _epoch;
        private long _readOffset;
        private bool _isDead;

        public IKafkaTopics Topics => this;

        public TopicLayout? LayoutOf(string topic, CancellationToken cancellationToken) => Call(
            ModelStep.Describe,
            () => kafka._topics.TryGetValue(topic, out var found) ? new TopicLayout(found.Partitions, found.Replicas, kafka.Brokers) : null,
            cancellationToken);

        public TopicLayout LayoutOfNew(string topic, CancellationToken cancellationToken) => LayoutOf(topic, cancellationToken)!;

        public TopicSettings? SettingsOf(string topic, CancellationToken cancellationToken) =>
            Call(ModelStep.Describe, () => kafka.Effective(kafka._topics[topic]), cancellationToken);

        public bool HasRecords(string topic, int partitions, CancellationToken cancellationToken) =>
            Call(ModelStep.Describe, () => kafka._topics[topic].Log.Count > 0, cancellationToken);

        public IReadOnlyList<string> Names(CancellationToken cancellationToken) =>
            Call(ModelStep.Describe, () => kafka._topics.Keys.Except(kafka.Hidden).ToList(), cancellationToken);

        public TopicRefusal? TryCreate(NewTopic topic, bool validateOnly, CancellationToken cancellationToken) =>
            Call(ModelStep.Create, () => kafka.Create(topic, validateOnly), cancellationToken);

        public bool TrySet(string topic, string setting, string value, CancellationToken cancellationToken) => kafka.AllowsAlterConfigs
            && Call(ModelStep.Create, () => kafka._topics[topic].Settings[setting] = value, cancellationToken) is not null;

        public (string Key, byte[] Value)? Read(string topic, bool wait, CancellationToken cancellationToken) => Call<(string, byte[])?>(
            ModelStep.Read,
            () =>
            {
                if (wait)
                {
                    kafka._unmarked.RemoveAll(t => t.IsCommitted is not null);
                }

                var log = kafka._topics[topic].Log;
                int at = log.BinarySearch(null!, Comparer<Entry>.Create((entry, _) => entry.Offset > _readOffset ? 1 : -1));
                for (at = ~at; at < log.Count && (kafka.ShowsAborted || !kafka._unmarked.Contains(log[at].Transaction)); at++)
                {
                    _readOffset = log[at].Offset;
                    if (log[at].Partition == 0 && kafka.IsShown(log[at]))
                    {
                        return (Encoding.UTF8.GetString(log[at].Key), [.. log[at].Value]);
                    }
                }

                return wait ? throw Unavailable("No record comes.") : null;
            },
            cancellationToken);

        public void EndReading() => _readOffset = 0;

        public void InitTransactions(CancellationToken cancellationToken) => Call(
            ModelStep.Init,
            () =>
            {
                kafka._unmarked.FindAll(t => t.Id == id).ForEach(t => t.IsCommitted ??= false);
                return _epoch = kafka._epochs[id] = kafka._epochs.GetValueOrDefault(id) + 1;
            },
            cancellationToken);

        public void Begin() => Call(
            ModelStep.Begin,
            () =>
            {
                Assert.True(_epoch is not null && _transaction is null, "A transaction begins before init, or inside another.");
                return _transaction = new Transaction(id);
            },
            CancellationToken.None);

        public void Produce(
            string topic, int partition, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, EventPosition? position,
            CancellationToken cancellationToken)
        {
            var entry = new Entry(topic, partition, key.ToArray(), value.ToArray(), position, _transaction!);
            Call(
                ModelStep.Produce,
                () =>
                {
                    _queued.Add(entry);
                    return entry.Transaction.Id;
                },
                cancellationToken);
        }

        public void Flush(CancellationToken cancellationToken) => Call(ModelStep.Flush, () => Deliver(_queued), cancellationToken);

        public void Commit(CancellationToken cancellationToken) => Call(
            ModelStep.Commit,
            () =>
            {
                Deliver(_queued);
                return End(commit: true);
            },
            cancellationToken);

        public void Abort()
        {
            try
            {
                Call(ModelStep.Abort, () => End(commit: false), CancellationToken.None);
            }
            catch (StreamException)
            {
                // As the real client: the transaction stays open.
            }
        }

        public void Dispose() => _isDead = true;

        private T Call<T>(ModelStep step, Func<T> work, CancellationToken cancellationToken)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var fault = _isDead ? ModelFault.Before : kafka.Fault(step);
            var result = fault == ModelFault.Before ? default : kafka.Locked(work);
            if (fault == ModelFault.None)
            {
                return result!;
            }

            // Partitions are independent: a client that dies in a flush may have sent its newest record's partition and no other.
            if (!_isDead && step is ModelStep.Flush or ModelStep.Commit && _queued is [.., var last])
            {
                _isDead = true;
                kafka.Locked(() => Deliver(_queued.FindAll(e => (e.Topic, e.Partition) == (last.Topic, last.Partition))));
            }

            _isDead = true;
            throw Unavailable($"The model's {step} has failed.");
        }

        private void CheckEpoch()
        {
            if (_epoch != kafka._epochs[id])
            {
                throw Unavailable("The producer is fenced.");
            }
        }

        private bool Deliver(List<Entry> entries)
        {
            var sent = entries.ToList();
            _queued.Clear();
            foreach (var entry in sent)
            {
                CheckEpoch();
                if (!kafka._topics.TryGetValue(entry.Topic, out var topic) || entry.Partition >= topic.Partitions)
                {
                    throw Unavailable("The partition does not exist.");
                }

                var settings = kafka.Effective(topic);
                int bytes = entry.Key.Length + entry.Value.Length + FramingBytes;
                bool isTooLarge = bytes > Math.Min(settings.MaxMessageBytes, settings.SegmentBytes);
                if (isTooLarge || (settings.CleanupPolicy == "compact" && entry.Key.Length == 0))
                {
                    throw new RecordsRejectedException(entry.Topic, entry.Partition, isTooLarge, "rejected");
                }

                if (!kafka._unmarked.Contains(entry.Transaction))
                {
                    kafka._unmarked.RemoveAll(t => t.IsCommitted is not null);
                    kafka._unmarked.Add(entry.Transaction);
                }

                topic.Log.Add(entry with { Offset = ++kafka._offset });
            }

            return true;
        }

        private bool End(bool commit)
        {
            CheckEpoch();
            _transaction?.IsCommitted = commit;
            _transaction = null;
            _queued.Clear();
            return commit;
        }
    }
}
