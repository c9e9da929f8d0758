using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Sinks;

/// <summary>Describes and creates topics over the producer's connections, which also gives the producer their leaders.</summary>
internal sealed class KafkaTopics(IProducer<byte[]?, byte[]?> producer, KafkaSettings settings, KafkaErrors errors) : IDisposable
{
    private const string CleanupPolicy = "cleanup.policy";

    /// <summary>Only closed segments are compacted, and every start reads the rest. Some hosted services allow nothing smaller.</summary>
    private const string StateSegmentBytes = "52428800";

    private const int FirstSliceMs = 250;
    private const int LongestSliceMs = 1500;
    private const int RetryMs = 50;

    private readonly IAdminClient _admin = new DependentAdminClientBuilder(producer.Handle).Build();
    private IAdminClient? _autoCreator;
    private bool _hasAnswered;

    /// <summary>Admin requests go to the controller. librdkafka's mock names none, and they would wait for it in vain.</summary>
    private bool _hasController;

    /// <inheritdoc cref="IKafkaClient.PartitionsOf"/>
    public int? PartitionsOf(string topic, CancellationToken cancellationToken) => Describe(_admin, topic, false, cancellationToken);

    /// <inheritdoc cref="IKafkaClient.CreateTopic"/>
    public int Create(string topic, int? partitions, bool compacted, CancellationToken cancellationToken)
    {
        if (!_hasController || !TryCreate(topic, partitions, compacted, cancellationToken))
        {
            _autoCreator ??= new AdminClientBuilder(settings.AutoCreator())
                .SetLogHandler((_, message) => errors.Log(message)).SetErrorHandler((_, error) => errors.Report(error)).Build();
            _ = Describe(_autoCreator, topic, false, cancellationToken)
                ?? throw CannotCreate(topic, "the broker neither takes the request nor creates topics on first use", compacted);
        }

        return Describe(_admin, topic, isComing: true, cancellationToken)!.Value;
    }

    /// <inheritdoc cref="IKafkaClient.CleanupPolicyOf"/>
    public string? CleanupPolicyOf(string topic, CancellationToken cancellationToken)
    {
        if (!_hasController)
        {
            return null;
        }

        string doing = $"read the settings of topic '{topic}'";
        errors.Progress();
        while (true)
        {
            try
            {
                var described = _admin.DescribeConfigsAsync(
                    [new ConfigResource { Type = ResourceType.Topic, Name = topic }], new() { RequestTimeout = settings.Timeout });
                Await(described, doing, cancellationToken);
                return described.GetAwaiter().GetResult()[0].Entries.GetValueOrDefault(CleanupPolicy)?.Value;
            }
            catch (KafkaException e)
            {
                var error = e is DescribeConfigsException each ? each.Results[0].Error : e.Error;
                if (error.Code != ErrorCode.UnknownTopicOrPart)
                {
                    bool isHidden = error.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed;
                    return isHidden || IsUnsupported(error) ? null : throw errors.Failure(doing, error);
                }

                // This broker has not heard of the new topic yet.
                BackOff(doing, error, cancellationToken);
            }
        }
    }

    public void Dispose()
    {
        _autoCreator?.Dispose();
        _admin.Dispose();
    }

    private static bool IsUnsupported(Error error) => error.Code is ErrorCode.Local_UnsupportedFeature or ErrorCode.UnsupportedVersion;

    private static StreamException CannotCreate(string topic, string why, bool compacted) => new(
        StreamReasons.DestinationRefused,
        $"The stream cannot create the topic '{topic}' ({KafkaErrors.Tidy(why)}): "
        + (compacted ? "create it with one partition and cleanup.policy=compact." : "create it."));

    /// <returns>False when the broker lacks the request.</returns>
    private bool TryCreate(string topic, int? partitions, bool compacted, CancellationToken cancellationToken)
    {
        string doing = $"create topic '{topic}'";
        var wanted = new TopicSpecification
        {
            Name = topic,
            NumPartitions = partitions ?? -1,
            ReplicationFactor = -1,
            Configs = compacted ? new() { [CleanupPolicy] = "compact", ["segment.bytes"] = StateSegmentBytes } : null,
        };
        try
        {
            errors.Progress();
            var options = new CreateTopicsOptions { RequestTimeout = settings.Timeout, OperationTimeout = settings.Timeout };
            Await(_admin.CreateTopicsAsync([wanted], options), doing, cancellationToken);
            return true;
        }
        catch (KafkaException e)
        {
            var error = e is CreateTopicsException each ? each.Results[0].Error : e.Error;
            return error.Code switch
            {
                ErrorCode.TopicAlreadyExists => true,
                _ when IsUnsupported(error) => false,
                ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed or ErrorCode.PolicyViolation
                    or ErrorCode.InvalidConfig or ErrorCode.InvalidPartitions or ErrorCode.InvalidReplicationFactor
                    or ErrorCode.InvalidRequest or ErrorCode.TopicException => throw CannotCreate(topic, error.Reason, compacted),
                _ => throw errors.Failure(doing, error),
            };
        }
    }

    private void Await(Task request, string doing, CancellationToken cancellationToken)
    {
        while (Task.WaitAny([request], FirstSliceMs, cancellationToken) < 0)
        {
            producer.Poll(TimeSpan.Zero);
            errors.ThrowIfHopeless(doing, null, cancellationToken);
        }

        request.GetAwaiter().GetResult();
    }

    /// <param name="admin">Who asks.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="isComing">The topic was just created, so a broker that does not know it is behind.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    private int? Describe(IAdminClient admin, string topic, bool isComing, CancellationToken cancellationToken)
    {
        string doing = $"describe topic '{topic}'";

        // A refusal from before the first answer is no stale error, and librdkafka may not repeat it.
        if (_hasAnswered)
        {
            producer.Poll(TimeSpan.Zero);
        }

        errors.Progress();

        // Each slice is a new request, so slices grow until one outlasts the round trip.
        for (int sliceMs = FirstSliceMs; ; sliceMs = Math.Min(2 * sliceMs, LongestSliceMs))
        {
            Error error;
            try
            {
                var metadata = admin.GetMetadata(topic, TimeSpan.FromMilliseconds(sliceMs));
                _hasAnswered = true;
                int controller = Librdkafka.ControllerOf(admin);
                _hasController = metadata.Brokers.Exists(broker => broker.BrokerId == controller);
                var found = metadata.Topics.Find(t => t.Topic == topic);
                error = found?.Error ?? new Error(ErrorCode.LeaderNotAvailable);
                switch (error.Code)
                {
                    case ErrorCode.NoError when found!.Partitions.Count > 0:
                        return found.Partitions.Count;
                    case ErrorCode.UnknownTopicOrPart when !isComing:
                        return null;
                    case not (ErrorCode.NoError or ErrorCode.UnknownTopicOrPart or ErrorCode.LeaderNotAvailable):
                        throw errors.Failure(doing, error);
                }
            }
            catch (KafkaException e)
            {
                error = e.Error;
            }

            BackOff(doing, error, cancellationToken);
        }
    }

    private void BackOff(string doing, Error error, CancellationToken cancellationToken)
    {
        _ = cancellationToken.WaitHandle.WaitOne(RetryMs);
        producer.Poll(TimeSpan.Zero);
        errors.ThrowIfHopeless(doing, error, cancellationToken);
    }
}
