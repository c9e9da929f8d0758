using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>
/// Kafka's transactions in memory. A new producer fences the old one and aborts its open transaction. Readers stop at the last stable
/// offset and skip aborted records. A commit's marker is as late as Kafka allows: it arrives when a reader waits, or the next one begins.
/// </summary>
internal sealed class KafkaModel
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Topic> _topics = [];
    private readonly Dictionary<string, int> _epochs = [];
    private readonly List<Transaction> _unmarked = [];
    private long _offset;

    /// <summary>Asked before every call of every client.</summary>
    public Func<ModelStep, ModelFault> Fault { get; set; } = _ => ModelFault.None;

    /// <summary>Readers also get open and aborted records, as from librdkafka's mock.</summary>
    public bool ShowsAborted { get; init; }

    /// <summary>The brokers' <c>message.max.bytes</c>.</summary>
    public int MaxRecordBytes { get; set; } = int.MaxValue;

    public IReadOnlyList<string> Topics => Locked(() => _topics.Keys.Order(StringComparer.Ordinal).ToList());

    /// <summary>Transactions that keep read_committed consumers waiting.</summary>
    public int OpenTransactions => Locked(() => _unmarked.Count(t => t.IsCommitted is null));

    /// <summary>The product's sink on this model.</summary>
    public IEventSink Sink(StreamDefinition definition, ILogger? logger = null) => new KafkaSink(
        definition with { Kafka = definition.Kafka ?? new KafkaTarget { Brokers = [] } },
        () => new Client(this, KafkaNames.TransactionalId(definition.TopicPrefix)),
        logger ?? NullLogger.Instance);

    /// <summary>What a read_committed consumer gets in the end, in the order in which it was written.</summary>
    public IReadOnlyList<ModelRecord> Committed(string topic) => Locked(() =>
        (_topics.GetValueOrDefault(topic)?.Log ?? []).Where(IsShown)
            .Select(e => new ModelRecord(Text(e.Key), Text(e.Value), e.Partition, e.Position)).ToList());

    /// <summary>Creates a topic or changes its settings, as an administrator does.</summary>
    public void SetTopic(string topic, int partitions, string? cleanupPolicy = "delete") =>
        Locked(() => _topics[topic] = new Topic(partitions, cleanupPolicy, _topics.GetValueOrDefault(topic)?.Log ?? []));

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

    private sealed record Topic(int Partitions, string? CleanupPolicy, List<Entry> Log);

    private sealed record Entry(string Topic, int Partition, byte[] Key, byte[] Value, EventPosition? Position, Transaction Transaction)
    {
        public long Offset { get; init; }
    }

    private sealed class Transaction(string id)
    {
        public string Id => id;

        public bool? IsCommitted { get; set; }
    }

    private sealed class Client(KafkaModel kafka, string id) : IKafkaClient
    {
        private readonly List<Entry> _queued = [];
        private Transaction? _transaction;
        private int? _epoch;
        private long _readOffset;
        private bool _isDead;

        public int? PartitionsOf(string topic, CancellationToken cancellationToken) =>
            Call(ModelStep.Describe, () => kafka._topics.GetValueOrDefault(topic)?.Partitions, cancellationToken);

        public int CreateTopic(string topic, int? partitions, bool compacted, CancellationToken cancellationToken) => Call(
            ModelStep.Create,
            () =>
            {
                kafka._topics.TryAdd(topic, new Topic(partitions ?? 4, compacted ? "compact" : "delete", []));
                return kafka._topics[topic].Partitions;
            },
            cancellationToken);

        public string? CleanupPolicyOf(string topic, CancellationToken cancellationToken) =>
            Call(ModelStep.Describe, () => kafka._topics[topic].CleanupPolicy, cancellationToken);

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

                bool isTooLarge = entry.Key.Length + entry.Value.Length > kafka.MaxRecordBytes;
                if (isTooLarge || (topic.CleanupPolicy == "compact" && entry.Key.Length == 0))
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
