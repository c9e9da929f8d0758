using System.Globalization;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Processes;

namespace Redoubt.Streaming.Sinks;

/// <summary>Checks, creates and adjusts the topics of one stream (decision 0166).</summary>
internal sealed class StreamTopics(StreamDefinition definition, IKafkaTopics kafka, KafkaState state, ILogger logger)
{
    private const string Compact = "compact";
    private const int UsualReplicas = 3;

    /// <summary>
    /// The settings of the state topic. They keep a start fast, because a start reads the topic's open segment and a marker for each commit
    /// of the last <c>delete.retention.ms</c>. Some hosted services allow no smaller segments. Only the first setting is required.
    /// </summary>
    private static readonly KeyValuePair<string, string>[] StateSettings =
    [
        new(TopicSettings.CleanupPolicyName, Compact),
        new(TopicSettings.SegmentBytesName, "52428800"),
        new("delete.retention.ms", "3600000"),
    ];

    private readonly KafkaTarget _target = definition.Kafka!;

    /// <summary>The state topic shows the brokers' defaults, or an administrator's choice. A new topic gets no less.</summary>
    private (int Replicas, int MaxMessageBytes) _ofState;

    /// <summary>The <c>max.message.bytes</c> that takes every record batch of the stream.</summary>
    public int BatchLimit { get; } = KafkaSettings.LargestBatchBytesOf(definition);

    private string BatchLimitText => BatchLimit.ToString(CultureInfo.InvariantCulture);

    public void PrepareState(CancellationToken cancellationToken)
    {
        var layout = kafka.LayoutOf(state.Topic, cancellationToken) ?? Create(state.Topic, 1, StateSettings, 1, cancellationToken);
        CheckReplicas(state.Topic, layout);
        var settings = kafka.SettingsOf(state.Topic, cancellationToken);
        _ofState = (layout.Replicas, settings?.MaxMessageBytes is int bytes and < int.MaxValue ? bytes : 0);
        if (settings?.CleanupPolicy is not { } policy)
        {
            logger.CompactionUnverified(state.Topic);
        }
        else if (policy.Trim() != Compact)
        {
            throw Refused(
                $"The state topic '{state.Topic}' has cleanup.policy {UserText.Quote(policy)}, which would delete the position: "
                + "set it to 'compact'.");
        }
    }

    /// <returns>The number of partitions that the topic's keys are spread over.</returns>
    public int Prepare(string topic, CancellationToken cancellationToken)
    {
        KafkaNames.CheckTopic(topic);
        int? wanted = _target.Partitions;
        var layout = kafka.LayoutOf(topic, cancellationToken);
        int? found = layout?.Partitions;
        if (state.PartitionsOf(topic) is { } used && (found is null || found != wanted || found == used))
        {
            if (layout is null || found < used)
            {
                throw new StreamException(
                    StreamReasons.PositionLost,
                    $"The topic '{topic}' was deleted with its events: create the stream again with another prefix, "
                    + $"or create the topic with {Plural.Of(used, "partition")} to go on without them.");
            }

            if (found > used)
            {
                logger.PartitionsAdded(topic, layout.Partitions, used);
            }

            CheckReplicas(topic, layout);
            return used;
        }

        string limit = Math.Max(BatchLimit, _ofState.MaxMessageBytes).ToString(CultureInfo.InvariantCulture);
        layout ??= Create(topic, wanted, [new(TopicSettings.MaxMessageBytesName, limit)], 0, cancellationToken);
        if (wanted is not null && layout.Partitions != wanted)
        {
            logger.PartitionsDiffer(topic, layout.Partitions, wanted.Value);
        }

        CheckReplicas(topic, layout);
        state.SetPartitions(topic, layout.Partitions);
        return layout.Partitions;
    }

    public StreamException? Obstacle(IReadOnlyList<(string Topic, TopicUse Use)> topics, CancellationToken cancellationToken)
    {
        ILookup<string, string>? existing = null;
        foreach (var (topic, use) in topics)
        {
            var layout = kafka.LayoutOf(topic, cancellationToken);
            if (layout is null)
            {
                existing ??= kafka.Names(cancellationToken).ToLookup(KafkaNames.CollisionKey, StringComparer.Ordinal);
                if (ClashOf(topic, existing, cancellationToken) is { } clash)
                {
                    return clash;
                }
            }
            else if (use == TopicUse.FirstSnapshot && !definition.SkipTruncates
                && kafka.HasRecords(topic, layout.Partitions, cancellationToken))
            {
                return Refused(
                    $"The topic '{topic}' has records that this stream has not written, which consumers would take for the table's: "
                    + "delete the topic, choose another prefix, or skip truncates to accept stale rows.");
            }

            if (use == TopicUse.NewSnapshot && (layout?.Partitions ?? 0) < state.PartitionsOf(topic))
            {
                state.ForgetPartitions(topic);
            }
        }

        return null;
    }

    /// <summary>Raises the size limit of a topic that has rejected a record batch, so that it takes every batch of the stream.</summary>
    /// <returns>What a person must do; null: the topic takes them now.</returns>
    public string? TryRaiseLimit(string topic, CancellationToken cancellationToken)
    {
        var settings = kafka.SettingsOf(topic, cancellationToken);
        if (settings?.MaxMessageBytes < BatchLimit
            && kafka.TrySet(topic, TopicSettings.MaxMessageBytesName, BatchLimitText, cancellationToken))
        {
            return null;
        }

        return settings?.SegmentBytes < BatchLimit && settings.MaxMessageBytes >= BatchLimit
            ? $"raise the topic's {TopicSettings.SegmentBytesName} to {BatchLimitText}"
            : $"raise the topic's {TopicSettings.MaxMessageBytesName} to {BatchLimitText}, or allow the stream's user AlterConfigs on it";
    }

    private static StreamException Refused(string message) => new(StreamReasons.DestinationRefused, message);

    /// <summary>The list lacks the topics that the stream's user may not describe, so Kafka is asked too.</summary>
    private StreamException? ClashOf(string topic, ILookup<string, string> existing, CancellationToken cancellationToken)
    {
        string? other = existing[KafkaNames.CollisionKey(topic)].FirstOrDefault(known => known != topic) is { } name ? $"'{name}'"
            : kafka.TryCreate(new NewTopic(topic, 1, null, []), validateOnly: true, cancellationToken) is { IsOfName: true } refusal
                ? $"another ({refusal.Reason})"
                : null;
        return other is null ? null : Refused(
            $"The topic '{topic}' cannot exist beside {other}, since Kafka does not tell dots from underscores: "
            + "rename the table, leave it out of the stream, or delete the other topic.");
    }

    /// <summary>Creates a topic. If a hosted service's policy refuses, it drops settings from the end, all but the required ones.</summary>
    private TopicLayout Create(
        string topic, int? partitions, KeyValuePair<string, string>[] settings, int required, CancellationToken cancellationToken)
    {
        TopicRefusal? refusal = null;
        foreach (int? replicas in ReplicasToTry())
        {
            if (replicas is not null && refusal is { IsOfReplicas: false })
            {
                continue;
            }

            // The brokers' default may be lower, and a topic keeps the replicas that it was created with.
            if (replicas is null && refusal is { IsOfReplicas: true } && topic != state.Topic)
            {
                throw new StreamException(
                    StreamReasons.DestinationUnavailable,
                    $"The stream waits for enough brokers to give the topic '{topic}' the {Plural.Of(_ofState.Replicas, "replica")} of "
                    + $"its state topic ({refusal.Reason}); bring them back, or set the stream's replication factor.");
            }

            for (int count = settings.Length; count >= required; count--)
            {
                refusal = kafka.TryCreate(new NewTopic(topic, partitions, replicas, settings[..count]), false, cancellationToken);
                if (refusal is null)
                {
                    var layout = kafka.LayoutOfNew(topic, cancellationToken);
                    logger.CreatedTopic(topic, layout.Partitions, layout.Replicas);
                    return layout;
                }

                if (!refusal.IsNegotiable)
                {
                    throw CannotCreate(topic, refusal);
                }

                if (refusal.IsOfReplicas)
                {
                    break;
                }
            }
        }

        throw CannotCreate(topic, refusal!);
    }

    /// <summary>
    /// The replication factors to try, null for Kafka's default. Kafka does not report its number of brokers if some are down.
    /// </summary>
    private int?[] ReplicasToTry() => _target.ReplicationFactor is { } chosen ? [chosen]
        : [.. Enumerable.Range(1, Math.Max(UsualReplicas, _ofState.Replicas)).Where(count => count >= _ofState.Replicas).Reverse(), null];

    private StreamException CannotCreate(string topic, TopicRefusal refusal) => Refused(
        $"The stream cannot create the topic '{topic}' ({refusal.Reason}): " + (refusal, topic == state.Topic) switch
        {
            ({ IsOfName: true }, true) => "choose a prefix that differs from the others in more than dots and underscores.",
            ({ IsOfName: true }, false) => "delete the topic that differs only in dots and underscores, or leave the table out.",
            ({ IsOfReplicas: true }, _) when _target.ReplicationFactor is not null => "lower its replication factor, or add brokers.",
            (_, true) => "create it with one partition and cleanup.policy=compact.",
            _ => $"create it with {TopicSettings.MaxMessageBytesName}={BatchLimitText}.",
        });

    /// <summary>Warns of an unexpected number of replicas. With a single broker, only the state topic gets the warning.</summary>
    private void CheckReplicas(string topic, TopicLayout layout)
    {
        if (_target.ReplicationFactor is { } wanted)
        {
            if (layout.Replicas != wanted)
            {
                logger.ReplicasDiffer(topic, layout.Replicas, wanted);
            }
        }
        else if (layout.Replicas == 1 && (layout.Brokers > 1 || topic == state.Topic))
        {
            logger.SingleReplica(topic);
        }
    }
}
