using System.Runtime.InteropServices;
using Confluent.Kafka;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>
/// The mock cluster of the librdkafka that ships with the stream, in this process and on loopback (rdkafka_mock.h). Unlike kcat's it
/// takes orders, and writes transaction markers. It too shows aborted records, and does not fence.
/// </summary>
internal sealed class BundledMock : IDisposable
{
    public const short Produce = 0;
    public const short InitProducerId = 22;
    public const short AddPartitionsToTxn = 24;
    public const short EndTxn = 26;

    private const short Fetch = 1;
    private const int Broker = 1;

    private readonly IProducer<Null, Null> _owner;
    private readonly nint _cluster;

    public BundledMock()
    {
        _ = Librdkafka.Load();
        _owner = new ProducerBuilder<Null, Null>(new ProducerConfig { EnableMetricsPush = false, EnableBackgroundPoll = false })
            .SetLogHandler((_, _) => { }).Build();
        _cluster = Librdkafka.Function<Order>("rd_kafka_mock_cluster_new")(Librdkafka.HandleOf(_owner), 1);
        Address = Marshal.PtrToStringUTF8(Call("cluster_bootstraps"))!;
    }

    private delegate nint Order(nint cluster, int argument);

    private delegate void ErrorsOrder(nint cluster, short request, nint count, int[] errors);

    private delegate void PartitionErrorOrder(nint cluster, string topic, int partition, short request, nint count, int error);

    private delegate void AddressOrder(nint cluster, int broker, string host, int port);

    private delegate void TopicOrder(nint cluster, string topic, int first, int second);

    private delegate void VersionsOrder(nint cluster, short request, short lowest, short highest);

    public string Address { get; }

    /// <summary>Closes its connections, and refuses new ones.</summary>
    public void Stop() => Call("broker_set_down", Broker);

    public void Start() => Call("broker_set_up", Broker);

    /// <summary>Answers the next request of a kind with an error.</summary>
    public void FailNext(short request, ErrorCode error) =>
        Librdkafka.Function<ErrorsOrder>("rd_kafka_mock_push_request_errors_array")(_cluster, request, 1, [(int)error]);

    public void FailNextFetch(string topic, ErrorCode error) =>
        Librdkafka.Function<PartitionErrorOrder>("rd_kafka_mock_partition_push_request_errors")(_cluster, topic, 0, Fetch, 1, (int)error);

    public void FailTopic(string topic, ErrorCode error) =>
        Librdkafka.Function<TopicOrder>("rd_kafka_mock_topic_set_error")(_cluster, topic, (int)error, 0);

    public void CreateTopic(string topic, int partitions) =>
        Librdkafka.Function<TopicOrder>("rd_kafka_mock_topic_create")(_cluster, topic, partitions, 1);

    public void LimitVersions(short request, short highest) =>
        Librdkafka.Function<VersionsOrder>("rd_kafka_mock_set_apiversion")(_cluster, request, 0, highest);

    /// <summary>Sends clients to another port of loopback, and names the broker there as the controller.</summary>
    public void Advertise(int port)
    {
        Librdkafka.Function<AddressOrder>("rd_kafka_mock_broker_set_host_port")(_cluster, Broker, "127.0.0.1", port);
        Call("set_controller_id", Broker);
    }

    public void Dispose()
    {
        Call("cluster_destroy");
        _owner.Dispose();
    }

    private nint Call(string function, int argument = 0) => Librdkafka.Function<Order>("rd_kafka_mock_" + function)(_cluster, argument);
}
