using Redoubt.Control.Imports;

namespace Redoubt.Orchestration.Imports;

/// <summary>
/// The workflow of a physical import, which fills a new volume from a base backup and the source's WAL (docs/decisions/0197). The point of
/// no return is the commit that closes the source. That commit is stored in the source, so every new connection checks for it first. Once
/// the source is closed, the import finishes even if the user cancels it.
/// </summary>
internal static class PhysicalImport
{
    /// <summary>What the volume records.</summary>
    public enum Stage { Empty, Following, CutOver, Complete }

    public enum Step { Wait, Check, Copy, Connect, Follow, CloseSource, RecordCutover, DropSlot, Complete }

    public static Step[] Plan(View view) => view switch
    {
        { Stage: Stage.Complete } => [],
        { Stage: Stage.CutOver } => [Step.Complete],
        { WasComplete: true } => [Step.Wait],
        { HasAllWal: true } => [Step.RecordCutover],
        { Goal: null } => view.Stage == Stage.Empty ? [] : [Step.Wait],
        { Stage: Stage.Empty, Goal: ImportGoal.Cancel } => view.IsSlotDropped ? [] : [Step.DropSlot],
        { Goal: ImportGoal.Check, IsRefused: false, IsChecked: false } => [Step.Check],
        { Goal: ImportGoal.Check, IsConnected: false } => [Step.Wait],
        { IsFailed: true } => view.IsSlotDropped ? [Step.Wait] : [Step.DropSlot],
        { Stage: Stage.Empty, IsRefused: true } => [Step.Wait],
        { Stage: Stage.Empty } => view.IsChecked ? [Step.Copy] : [Step.Check],
        { Goal: ImportGoal.Cancel, IsSlotDropped: true } => [Step.Wait],
        { IsConnected: false } => [Step.Connect],
        { IsSourceClosed: true } => [Step.Follow],
        { Goal: ImportGoal.Cancel } => [Step.DropSlot],
        { Goal: ImportGoal.Cutover, IsRefused: false, IsCaughtUp: true } => view.IsChecked ? [Step.CloseSource] : [Step.Check],
        _ => [Step.Follow],
    };

    /// <param name="Goal">Null: there is no order.</param>
    public sealed record View(Stage Stage, ImportGoal? Goal)
    {
        /// <summary>The check for the present request has found no obstacle.</summary>
        public bool IsChecked { get; init; }

        /// <summary>The present request is refused.</summary>
        public bool IsRefused { get; init; }

        /// <summary>The sessions of earlier agents have ended, and <see cref="IsSourceClosed"/> is known.</summary>
        public bool IsConnected { get; init; }

        /// <summary>The volume has the WAL up to the backup's end, and nearly all since.</summary>
        public bool IsCaughtUp { get; init; }

        public bool IsSourceClosed { get; init; }

        /// <summary>The volume has every record before the commit that closed the source.</summary>
        public bool HasAllWal { get; init; }

        /// <summary>The import cannot continue, for example because the source has removed WAL that the volume lacks.</summary>
        public bool IsFailed { get; init; }

        public bool IsSlotDropped { get; init; }

        /// <summary>The platform has seen the import end, so an earlier stage comes from restored disks.</summary>
        public bool WasComplete { get; init; }
    }
}
