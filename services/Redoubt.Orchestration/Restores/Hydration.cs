using Redoubt.Orchestration.Storage;

namespace Redoubt.Orchestration.Restores;

/// <summary>The workflow of a restore's page copy. The cluster serves meanwhile; its source keeps the pages until the end.</summary>
internal static class Hydration
{
    /// <summary><see cref="FollowSource"/> tells storage where the source is now.</summary>
    public enum Step { FollowSource, ReleaseSource, Record }

    public static Step[] Plan(View view) => view switch
    {
        { IsCopied: true } => [],
        _ when view.Copies.All(copy => copy is { IsComplete: true, IsHydrating: false }) => [Step.ReleaseSource, Step.Record],
        _ => [Step.FollowSource],
    };

    /// <param name="Copies">All, also those that do not answer.</param>
    public sealed record View(bool IsCopied, IReadOnlyList<CopyView> Copies);
}
