using Redoubt.Compute.Pages;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>
/// The volume that a replica has opened for its promotion, with its running writer. The primary's first run continues in that epoch
/// (docs/decisions/0219).
/// </summary>
internal sealed class PromotedVolume : IAsyncDisposable
{
    private readonly TaskCompletionSource<Action> _failure = new();

    /// <param name="writer">The volume's writer, which must not have been started yet.</param>
    /// <param name="owner">The identity under which the volume was opened.</param>
    public PromotedVolume(VolumeWriter writer, GrpcSegment[] segments, WriterId owner)
    {
        Writer = writer;
        Segments = segments;
        Owner = owner;
        Volume = writer.Volume;
        writer.Fenced = e => _failure.TrySetResult(() => writer.Fenced?.Invoke(e));
        writer.Broken = e => _failure.TrySetResult(() => writer.Broken?.Invoke(e));
        writer.LeaseLost = reason => _failure.TrySetResult(() => writer.LeaseLost?.Invoke(reason));
    }

    public VolumeWriter Writer { get; }

    public GrpcSegment[] Segments { get; }

    public WriterId Owner { get; }

    /// <summary>The opened volume. After <see cref="EndsWith"/>, it ends with the promotion's checkpoint.</summary>
    public OpenedVolume Volume { get; private set; }

    /// <summary>The replica's idle page streams.</summary>
    public PageConnections? Connections { get; set; }

    /// <summary>Whether the writer is fenced or broken, or has lost its lease.</summary>
    public bool HasFailed => _failure.Task.IsCompleted;

    /// <summary>Call it when the checkpoint is on a write quorum, and nothing was added after it.</summary>
    public void EndsWith(in ShutdownCheckpoint checkpoint)
    {
        ulong[] groupEnds = [.. Enumerable.Range(0, Writer.Streams.Count).Select(group => Writer.Durable(group).GroupEnd)];
        Volume = Volume with { End = new RecoveredEnd(checkpoint.End.Value, checkpoint.Start.Value, groupEnds) };
    }

    /// <summary>Passes a failure that happened before the hand-over to the writer's new callbacks. Call it after replacing them.</summary>
    public void ForwardFailure() => _ = _failure.Task.ContinueWith(
        static failure => failure.Result(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    /// <summary>Ends the epoch. Do not call it once a run has taken over the writer, because the run then disposes of the writer.</summary>
    public ValueTask DisposeAsync()
    {
        Connections?.Dispose();
        return Writer.DisposeAsync();
    }
}
