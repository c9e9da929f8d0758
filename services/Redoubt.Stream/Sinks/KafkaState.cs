using System.Globalization;
using System.Text;
using Redoubt.Control.Streams;
using Redoubt.Wal;

namespace Redoubt.Streaming.Sinks;

/// <summary>
/// The latest value of each key of a state topic. <c>state.KEY</c> are the stream's own. <c>partitions.TOPIC</c> is the number of
/// partitions that a topic's keys are spread over. <c>commit</c> ends each transaction with the format, the stream's id and a checksum of
/// those records. <c>generation</c> is the stream's id and the number of the pod that has opened the topic last.
/// </summary>
internal sealed class KafkaState(string topic, Guid stream)
{
    /// <summary>The key of the record that a sink commits when it opens, and then reads up to.</summary>
    public const string OpenedKey = "opened";

    private const string CommitKey = "commit";
    private const string GenerationKey = "generation";
    private const string StatePrefix = "state.";
    private const string PartitionsPrefix = "partitions.";
    private const string Format = "1";

    /// <summary>About what a record adds to a log in batch headers and transaction markers.</summary>
    private const int OverheadBytes = 100;
    private const int RenewAfterBytes = 1 << 20;
    private const int RenewAfterMs = 10 * 60 * 1000;

    private readonly Dictionary<string, byte[]> _values = new(StringComparer.Ordinal);
    private readonly Dictionary<string, byte[]> _changes = new(StringComparer.Ordinal);
    private string[]? _commit;

    /// <summary>The stream's highest generation, not its last: an old pod may have written after its successor.</summary>
    private long? _generation;

    /// <summary>The sum of the records' CRCs, which does not depend on their order.</summary>
    private uint _checksum;
    private long _renewInBytes;
    private long _renewAt;

    public string Topic => topic;

    /// <summary>Applies the topic's next record to the values and their checksum.</summary>
    public void Fold(string key, byte[] value)
    {
        if (key == CommitKey)
        {
            _commit = value.Length == 0 ? null : Encoding.UTF8.GetString(value).Split(' ');
        }
        else if (key == GenerationKey)
        {
            if (Encoding.UTF8.GetString(value).Split(' ') is [var id, var number] && id == stream.ToString()
                && long.TryParse(number, CultureInfo.InvariantCulture, out long generation))
            {
                _generation = Math.Max(generation, _generation ?? 0);
            }
        }
        else if (key.StartsWith(StatePrefix, StringComparison.Ordinal) || key.StartsWith(PartitionsPrefix, StringComparison.Ordinal))
        {
            if (_values.Remove(key, out byte[]? old))
            {
                _checksum -= ChecksumOf(key, old);
            }

            if (value.Length > 0)
            {
                _values[key] = value;
                _checksum += ChecksumOf(key, value);
            }
        }
    }

    /// <exception cref="StreamException">The topic is another stream's, or another release's.</exception>
    public void CheckOwner()
    {
        if (_commit is not (null or [Format, _, _]))
        {
            throw new StreamException(
                StreamReasons.DestinationRefused, $"The state topic '{topic}' has an unknown format: run the release that wrote it.");
        }

        if (_commit is not null && _commit[1] != stream.ToString())
        {
            throw new StreamException(
                StreamReasons.DestinationRefused,
                $"The topic '{topic}' holds the position of another stream, or of a deleted one: "
                + "choose another prefix, or delete that stream's topics.")
            {
                DestinationOwner = Guid.TryParse(_commit[1], out var owner) ? owner : null,
            };
        }
    }

    /// <exception cref="StreamException">A later pod has opened the topic.</exception>
    public void CheckGeneration(long? own)
    {
        if (_generation > own)
        {
            throw new StreamException(
                StreamReasons.Superseded, $"The stream's pod {_generation} has taken over from pod {own}, which publishes no more.")
            {
                SupersededBy = _generation,
            };
        }
    }

    /// <summary>The record that keeps earlier pods from fencing this one.</summary>
    public KeyValuePair<string, byte[]> RecordOf(long generation) =>
        new(GenerationKey, Encoding.UTF8.GetBytes(FormattableString.Invariant($"{stream} {generation}")));

    /// <summary>The stream's keys, once the topic is read to its end. Fails if records are missing.</summary>
    public Dictionary<string, byte[]> Complete()
    {
        CheckOwner();
        if ((_commit?[2] ?? "0") != _checksum.ToString(CultureInfo.InvariantCulture))
        {
            throw Lost("has lost records, or somebody has changed them");
        }

        return _values.Where(v => v.Key.StartsWith(StatePrefix, StringComparison.Ordinal))
            .ToDictionary(v => v.Key[StatePrefix.Length..], v => v.Value.ToArray(), StringComparer.Ordinal);
    }

    public StreamException Lost(string how) =>
        new(StreamReasons.PositionLost, $"The state topic '{topic}' {how}: create the stream again with another prefix.");

    /// <summary>The number of partitions that the topic's keys are spread over; null for a topic that has had no event.</summary>
    public int? PartitionsOf(string eventTopic) =>
        (_changes.GetValueOrDefault(PartitionsPrefix + eventTopic) ?? _values.GetValueOrDefault(PartitionsPrefix + eventTopic))
            is { Length: > 0 } count ? int.Parse(count, CultureInfo.InvariantCulture) : null;

    /// <summary>Removes the topic's number of partitions with the next commit.</summary>
    public void ForgetPartitions(string eventTopic) => _changes[PartitionsPrefix + eventTopic] = [];

    /// <summary>Stores the topic's number of partitions with the next commit.</summary>
    public void SetPartitions(string eventTopic, int count) =>
        _changes[PartitionsPrefix + eventTopic] = Encoding.UTF8.GetBytes(count.ToString(CultureInfo.InvariantCulture));

    /// <summary>The records of a commit. Now and then they repeat all keys, for a broker that drops old records.</summary>
    public List<KeyValuePair<string, byte[]>> RecordsOf(IReadOnlyDictionary<string, byte[]> state)
    {
        foreach (var (key, value) in state)
        {
            _changes[StatePrefix + key] = [.. value];
        }

        foreach (var (key, value) in _changes)
        {
            Fold(key, value);
        }

        bool renews = _renewInBytes <= 0 || Environment.TickCount64 >= _renewAt;
        List<KeyValuePair<string, byte[]>> records = renews ? [.. _values, .. _changes.Where(c => c.Value.Length == 0)] : [.. _changes];
        records.Add(new(CommitKey, Encoding.UTF8.GetBytes($"{Format} {stream} {_checksum}")));
        _changes.Clear();

        long bytes = records.Sum(r => (long)r.Key.Length + r.Value.Length + OverheadBytes);
        _renewInBytes = renews ? Math.Max(RenewAfterBytes, bytes) : _renewInBytes - bytes;
        _renewAt = renews ? Environment.TickCount64 + RenewAfterMs : _renewAt;
        return records;
    }

    private static uint ChecksumOf(string key, byte[] value) =>
        Crc32C.Finish(Crc32C.Append(Crc32C.Append(Crc32C.Initial, Encoding.UTF8.GetBytes(key)), value));
}
