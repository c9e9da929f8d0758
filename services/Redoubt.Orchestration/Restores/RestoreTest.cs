using Redoubt.Wal;

namespace Redoubt.Orchestration.Restores;

/// <summary>Restores the end of an archive into a scratch cluster. It passes when PostgreSQL runs and all pages are copied.</summary>
internal static class RestoreTest
{
    /// <summary>The scratch cluster; <see cref="Judged"/> once the result is recorded.</summary>
    public enum Scratch { Wanted, Exists, Lost, Judged }

    public enum Step { Create, Await, Pass, FailLost, FailShort, FailBlocked, FailOverdue }

    public static Step[] Plan(View view) => view switch
    {
        { Scratch: Scratch.Judged } => [],
        { Scratch: Scratch.Wanted } => [Step.Create],
        { Scratch: Scratch.Lost } => [Step.FailLost],
        _ when view.Target < view.Expected => [Step.FailShort],
        { IsReady: true, IsCopied: true } => [Step.Pass],
        { IsBlocked: true } => [Step.FailBlocked],
        { IsOverdue: true } => [Step.FailOverdue],
        _ => [Step.Await],
    };

    /// <param name="IsCopied">Its storage has all pages.</param>
    /// <param name="IsBlocked">It will not start.</param>
    /// <param name="Target">The archive's end; null: not known.</param>
    /// <param name="Expected">How far the source had archived before; null: not known.</param>
    public sealed record View(
        Scratch Scratch, bool IsReady, bool IsCopied, bool IsBlocked, bool IsOverdue, Lsn? Target = null, Lsn? Expected = null);
}
