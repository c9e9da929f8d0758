using System.Globalization;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;

namespace Redoubt.Streaming.Sinks;

/// <summary>The names that a stream uses in Kafka, and the rules for topic names.</summary>
internal static class KafkaNames
{
    public const string PositionHeader = "redoubt.position";

    /// <summary>The length of the value of <see cref="PositionHeader"/>: twice 16 hex digits, and a hyphen.</summary>
    public const int PositionBytes = 33;

    private const int LongestTopic = 249;

    /// <summary>No table's topic has this name, since there a dot follows the prefix.</summary>
    public static string StateTopic(string prefix) => $"{prefix}-redoubt-state";

    /// <summary>Derived from the prefix, not the stream's id, so that only one of two new streams with one prefix can commit.</summary>
    public static string TransactionalId(string prefix) => $"redoubt-{prefix}";

    /// <summary>A key that is equal for two names that cannot exist together, because a broker treats a dot like an underscore.</summary>
    public static string CollisionKey(string topic) => topic.Replace('.', '_');

    /// <summary>Writes LSN and index as 16 hex digits each with a hyphen between, so that positions sort as text.</summary>
    public static void WritePosition(EventPosition position, Span<byte> header)
    {
        _ = position.Lsn.TryFormat(header, out _, "X16", CultureInfo.InvariantCulture);
        header[16] = (byte)'-';
        _ = position.Index.TryFormat(header[17..], out _, "X16", CultureInfo.InvariantCulture);
    }

    /// <exception cref="StreamException">Kafka would reject the name. A valid topic name is also a safe file name.</exception>
    public static void CheckTopic(string topic)
    {
        if (topic is "" or "." or ".." || topic.Length > LongestTopic
            || !topic.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
        {
            throw new StreamException(
                StreamReasons.DestinationRefused,
                $"{UserText.Quote(topic)} is no topic name: use at most {LongestTopic} letters, digits, dots, underscores and hyphens.");
        }
    }
}
