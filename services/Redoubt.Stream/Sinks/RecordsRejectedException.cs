namespace Redoubt.Streaming.Sinks;

/// <summary>A broker has rejected a partition's records for their content. It does not say which of them.</summary>
/// <param name="isTooLarge">For their size, by <c>max.message.bytes</c> or <c>segment.bytes</c>; otherwise as invalid.</param>
internal sealed class RecordsRejectedException(string topic, int partition, bool isTooLarge, string message) : Exception(message)
{
    public string Topic => topic;

    public int Partition => partition;

    public bool IsTooLarge => isTooLarge;
}
