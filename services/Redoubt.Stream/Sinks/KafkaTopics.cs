using System.Globalization;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Redoubt.Streaming.Sinks;

/// <summary>Sends topic requests over the producer's connections, so the producer also learns the topics' leaders.</summary>
internal sealed class KafkaTopics(IProducer<byte[]?, byte[]?> producer, KafkaSettings settings, KafkaErrors errors)
    : IKafkaTopics, IDisposable
{
    private const int FirstSliceMs = 250;
    private const int LongestSliceMs = 1500;
    private const int RetryMs = 50;

    private readonly IAdminClient _admin = new DependentAdminClientBuilder(producer.Handle).Build();
    private IAdminClient? _autoCreator;
    private bool _hasAnswered;

    /// <summary>Admin requests go to the controller. librdkafka's mock names none, and they would wait for it in vain.</summary>
    private bool _hasController;

    public TopicLayout? LayoutOf(string topic, CancellationToken cancellationToken) => Describe(_admin, topic, false, cancellationToken);

    public TopicLayout LayoutOfNew(string topic, CancellationToken cancellationToken) => Describe(_admin, topic, true, cancellationToken)!;

    public TopicSettings? SettingsOf(string topic, CancellationToken cancellationToken)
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
                var described = _admin.DescribeConfigsAsync([ResourceOf(topic)], new() { RequestTimeout = settings.Timeout });
                Await(described, doing, cancellationToken);
                var entries = described.GetAwaiter().GetResult()[0].Entries;
                return new TopicSettings(
                    entries.GetValueOrDefault(TopicSettings.CleanupPolicyName)?.Value,
                    BoundOf(entries.GetValueOrDefault(TopicSettings.MaxMessageBytesName)),
                    BoundOf(entries.GetValueOrDefault(TopicSettings.SegmentBytesName)));
            }
            catch (KafkaException e)
            {
                var error = e is DescribeConfigsException each ? each.Results[0].Error : e.Error;
                if (error.Code != ErrorCode.UnknownTopicOrPart)
                {
                    return IsDenied(error) || IsUnsupported(error) ? null : throw errors.Failure(doing, error);
                }

                // This broker has not heard of the new topic yet.
                BackOff(doing, error, cancellationToken);
            }
        }

        static int BoundOf(ConfigEntryResult? entry) =>
            int.TryParse(entry?.Value, CultureInfo.InvariantCulture, out int bytes) && bytes >= 0 ? bytes : int.MaxValue;
    }

    public bool HasRecords(string topic, int partitions, CancellationToken cancellationToken)
    {
        string doing = $"list the offsets of topic '{topic}'";

        // The latest offsets are read first, so a partition that retention empties in between counts as empty.
        return _hasController && SumOf(OffsetSpec.Latest()) > SumOf(OffsetSpec.Earliest());

        long SumOf(OffsetSpec end)
        {
            try
            {
                errors.Progress();
                var all = Enumerable.Range(0, partitions)
                    .Select(i => new TopicPartitionOffsetSpec { TopicPartition = new TopicPartition(topic, i), OffsetSpec = end });
                var listed = _admin.ListOffsetsAsync(all, new ListOffsetsOptions { RequestTimeout = settings.Timeout });
                Await(listed, doing, cancellationToken);
                return listed.GetAwaiter().GetResult().ResultInfos.Sum(info => Math.Max(info.TopicPartitionOffsetError.Offset.Value, 0));
            }
            catch (KafkaException e)
            {
                var each = (e as ListOffsetsException)?.Result.ResultInfos?.Select(info => info.TopicPartitionOffsetError.Error);
                throw errors.Failure(doing, each?.FirstOrDefault(error => error.IsError) ?? e.Error);
            }
        }
    }

    public IReadOnlyList<string> Names(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            return [.. _admin.GetMetadata(settings.Timeout).Topics.Select(topic => topic.Topic)];
        }
        catch (KafkaException e)
        {
            throw errors.Failure("list the topics", e.Error);
        }
    }

    public TopicRefusal? TryCreate(NewTopic topic, bool validateOnly, CancellationToken cancellationToken)
    {
        string doing = $"create topic '{topic.Name}'";
        var wanted = new TopicSpecification
        {
            Name = topic.Name,
            NumPartitions = topic.Partitions ?? -1,
            ReplicationFactor = (short)(topic.Replicas ?? -1),
            Configs = new(topic.Settings),
        };
        try
        {
            if (_hasController)
            {
                errors.Progress();
                var options = new CreateTopicsOptions
                {
                    RequestTimeout = settings.Timeout,
                    OperationTimeout = settings.Timeout,
                    ValidateOnly = validateOnly,
                };
                Await(_admin.CreateTopicsAsync([wanted], options), doing, cancellationToken);
                return null;
            }
        }
        catch (KafkaException e)
        {
            var error = e is CreateTopicsException each ? each.Results[0].Error : e.Error;
            var refusal = new TopicRefusal(error.Code, KafkaErrors.Tidy(error.Reason));
            if (!IsUnsupported(error))
            {
                return error.Code switch
                {
                    ErrorCode.TopicAlreadyExists => null,
                    ErrorCode.InvalidPartitions => refusal,
                    _ when IsDenied(error) || refusal.IsOfName || refusal.IsNegotiable => refusal,
                    _ => throw errors.Failure(doing, error),
                };
            }
        }

        return validateOnly ? null : CreateByUse(topic.Name, cancellationToken);
    }

    public bool TrySet(string topic, string setting, string value, CancellationToken cancellationToken)
    {
        string doing = $"set {setting} of topic '{topic}'";
        var entry = new ConfigEntry { Name = setting, Value = value, IncrementalOperation = AlterConfigOpType.Set };
        try
        {
            errors.Progress();
            var altered = _admin.IncrementalAlterConfigsAsync(
                new() { [ResourceOf(topic)] = [entry] }, new() { RequestTimeout = settings.Timeout });
            Await(altered, doing, cancellationToken);
            return true;
        }
        catch (KafkaException e)
        {
            var error = e is IncrementalAlterConfigsException each ? each.Results[0].Error : e.Error;
            return IsDenied(error) || IsUnsupported(error) || new TopicRefusal(error.Code, error.Reason).IsNegotiable ? false
                : throw errors.Failure(doing, error);
        }
    }

    public void Dispose()
    {
        _autoCreator?.Dispose();
        _admin.Dispose();
    }

    private static bool IsUnsupported(Error error) => error.Code is ErrorCode.Local_UnsupportedFeature or ErrorCode.UnsupportedVersion;

    private static bool IsDenied(Error error) => error.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed;

    private static ConfigResource ResourceOf(string topic) => new() { Type = ResourceType.Topic, Name = topic };

    /// <summary>For a broker that lacks the request. The topic gets the broker's defaults.</summary>
    private TopicRefusal? CreateByUse(string topic, CancellationToken cancellationToken)
    {
        _autoCreator ??= new AdminClientBuilder(settings.AutoCreator())
            .SetLogHandler((_, message) => errors.Log(message)).SetErrorHandler((_, error) => errors.Report(error)).Build();
        return Describe(_autoCreator, topic, false, cancellationToken) is not null ? null
            : new TopicRefusal(ErrorCode.UnsupportedVersion, "the broker neither takes the request nor creates topics on first use");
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

    /// <param name="isComing">The topic was just created, so a broker that does not know it is behind.</param>
    private TopicLayout? Describe(IAdminClient admin, string topic, bool isComing, CancellationToken cancellationToken)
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
                        int replicas = found.Partitions.Min(partition => partition.Replicas.Length);
                        return new TopicLayout(found.Partitions.Count, replicas, metadata.Brokers.Count);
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
