namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>The calls of a client of <see cref="KafkaModel"/>.</summary>
internal enum ModelStep
{
    Describe,
    Create,
    Read,
    Init,
    Begin,
    Produce,
    Flush,
    Commit,
    Abort,
}
