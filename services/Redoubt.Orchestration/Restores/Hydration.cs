using Redoubt.Orchestration.Storage;

namespace Redoubt.Orchestration.Restores;

/// <summary>A restored cluster is used while its pages are copied. Its source keeps them until every copy has them all.</summary>
internal static class Hydration
{
    /// <summary><see cref="FollowSource"/> tells storage where the source is now.</summary>
    public enum Step { FollowSource, ReleaseSource, Record }

    public static Step[] Plan(View view) => view.IsCopied ? []
        : view.Copies.All(copy => copy is { IsComplete: true, IsHydrating: false }) ? [Step.ReleaseSource, Step.Record]
        : [Step.FollowSource];

    /// <param name="Copies">All, also those that do not answer.</param>
    public sealed record View(bool IsCopied, IReadOnlyList<CopyView> Copies);
}
