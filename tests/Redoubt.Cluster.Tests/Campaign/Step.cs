namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>An errand, a fault or an operation.</summary>
/// <param name="RunAsync">Draws its targets from the generator.</param>
/// <param name="Features">An episode draws it only if it has them all.</param>
internal sealed record Step(Func<Random, Task> RunAsync, params Feature[] Features)
{
    /// <summary>Stands in where an episode has no step of a kind.</summary>
    public static Step None { get; } = new(_ => Task.CompletedTask);
}
