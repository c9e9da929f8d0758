using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Streams;

/// <summary>The plan of a change stream. The steps run first, in order; then the status is written.</summary>
/// <param name="Status">Null: it stays as it is.</param>
/// <param name="Events">To record once the status is written.</param>
/// <param name="CheckAgainAfter">When to plan again though no object has changed; null: only on a change.</param>
public sealed record StreamPlan(
    IReadOnlyList<PlanStep> Steps, ChangeStreamStatus? Status, IReadOnlyList<PlannedEvent> Events, TimeSpan? CheckAgainAfter)
{
    /// <summary>Whether to plan again with <see cref="StreamView.KafkaSecrets"/> and the claim, which no cache has.</summary>
    public bool NeedsReferences { get; init; }
}
