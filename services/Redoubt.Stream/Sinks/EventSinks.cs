using Redoubt.Control.Streams;

namespace Redoubt.Streaming.Sinks;

/// <summary>Chooses a stream's sink.</summary>
internal static class EventSinks
{
    /// <summary>A sink that has not touched its destination yet.</summary>
    /// <param name="kafkaSecretsDir">Holds the files that <see cref="KafkaTarget"/> names; read when the sink is opened.</param>
    /// <param name="logger">Also gets librdkafka's messages.</param>
    public static IEventSink Create(StreamDefinition definition, string? kafkaSecretsDir, ILogger logger, long? generation = null)
    {
        return definition switch
        {
            { Kafka: not null } => new KafkaSink(definition, Connect, logger, generation),
            { Folder: { } folder } => new FolderSink(folder, definition.Id, logger),
            _ => throw new ArgumentException("The stream has no destination.", nameof(definition)),
        };

        KafkaClient Connect() => new(new KafkaSettings(definition, kafkaSecretsDir), logger);
    }
}
