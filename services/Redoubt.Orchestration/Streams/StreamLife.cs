using Redoubt.Control.Streams;

namespace Redoubt.Orchestration.Streams;

/// <summary>
/// The workflow of a change stream's one process. It is replaced only by one that can start, and ends first: two would fence each other in
/// turn, and an old one could recreate the slot. A deleted stream is forgotten only once its slot is reported dropped.
/// </summary>
internal static class StreamLife
{
    public enum Step { Start, Stop, Hold, AwaitDrop, Forget }

    public static Step[] Plan(View view) => view switch
    {
        { IsDeleted: true, State: StreamStates.Dropped } => [Step.Forget],
        { HasProcess: true, IsCurrent: true } => view.IsDeleted ? [Step.AwaitDrop] : [],
        { IsDeleted: false, HasObstacle: true } => [Step.Hold],
        { HasProcess: true } => [Step.Stop],
        _ => [Step.Start],
    };

    /// <summary>Whether the user's parameters choose a <c>wal_level</c> at which nothing can be decoded.</summary>
    public static bool IsLevelTooLow(IEnumerable<KeyValuePair<string, string>> parameters) => parameters.Any(given =>
        given.Key.Equals("wal_level", StringComparison.OrdinalIgnoreCase)
        && !given.Value.Equals("logical", StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether two streams would write to the same topics. Kafka does not tell '.' from '_' in a topic's name.</summary>
    public static bool ShareTopics(string prefix, IEnumerable<string> brokers, string otherPrefix, IEnumerable<string> otherBrokers) =>
        prefix.Replace('.', '_') == otherPrefix.Replace('.', '_')
        && brokers.Intersect(otherBrokers, StringComparer.OrdinalIgnoreCase).Any();

    /// <param name="IsDeleted">The deletion is recorded. Only a process that is made to drop the slot is current then.</param>
    /// <param name="IsCurrent">It has the recorded definition, and the cluster's present addresses.</param>
    /// <param name="State">What it reports; null: nothing.</param>
    /// <param name="HasObstacle">A new process could not start.</param>
    public sealed record View(bool IsDeleted, bool HasProcess, bool IsCurrent, string? State = null, bool HasObstacle = false);
}
