using System.Diagnostics;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Follow;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Control.Peers;
using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>
/// The first half of a promotion: takes the volume from its primary with a new epoch, whatever that one thinks [I], and ends the log with a shutdown checkpoint. A replica
/// that has replayed it, and stops, has the data directory of a primary that was shut down cleanly.
/// </summary>
internal sealed class Promotion(ComputeOptions options, IReadOnlyList<StorageProcess> processes, VolumeWatch watch, AgentMetrics metrics, AgentStatus status, ILogger logger)
    : IAsyncDisposable
{
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(1);
    private PromotedVolume? _promoted;

    /// <summary>The epoch that it opened, whether or not it succeeded then; 0 before.</summary>
    public ulong Epoch { get; private set; }

    /// <summary>Fences the primary, ends the log, and waits until the replica has replayed all of it.</summary>
    /// <param name="progress">The replica's.</param>
    /// <param name="patience">How long the replay may take.</param>
    /// <param name="stop">Gives up.</param>
    /// <returns>The counters at the log's end, and the checkpoint; null when the replay did not get there in time: the next primary starts from storage.</returns>
    /// <exception cref="FencedException">Another one has taken the volume meanwhile.</exception>
    public async Task<(ControlState Control, ShutdownCheckpoint Checkpoint)?> RunAsync(ReplicaProgress progress, TimeSpan patience, CancellationToken stop)
    {
        var me = options.Turn.Writer(options.Name);
        var segments = GrpcSegment.AllOf(processes, options.Volume, options.Shape, options.PgVersion, me.ToString());
        var events = new OpenerEvents(missing => status.Set(ProcessStates.Recovering, missing, awaitsQuorum: true), logger);
        var volume = await new VolumeOpener(options.Shape, options.PgVersion, segments, events, TimeProvider.System) { MustExist = true, Writer = me }
            .OpenAsync(0, stop).ConfigureAwait(false);
        status.Epoch = Epoch = volume.Epoch;
        var writer = VolumeWriters.Create(volume, segments, options, metrics, logger);
        _promoted = new PromotedVolume(writer, segments, me);
        progress.IsAwaited = true;
        writer.Start();
        writer.FixReadFloor();
        long began = Stopwatch.GetTimestamp();
        var mayWrite = MayWriteAsync(writer, patience, stop);
        ControlState? control;
        do
        {
            await watch.LookAsync(stop).ConfigureAwait(false);
            control = watch.Epoch < volume.Epoch ? null : await watch.ControlAsync(volume.End.Vdl, stop).ConfigureAwait(false);
        }
        while (control is null && Stopwatch.GetElapsedTime(began) < patience);
        if (!await mayWrite.ConfigureAwait(false) || control is null)
        {
            return null;
        }

        if (control.Lsn.Value < volume.End.Vdl)
        {
            control.MoveTo(new Lsn(volume.End.Vdl), new Lsn(volume.End.LastStart)); // the last records are other groups'
        }

        var checkpoint = control.MakeShutdownCheckpoint(options.PgVersion, DateTimeOffset.UtcNow);
        var record = new WalRecord(checkpoint.Start, checkpoint.End, checkpoint.Record);
        ulong groups = new RecordRouter(options.PgVersion, new GroupRouter(options.Shape.Groups), control, new LogFacts(control, [])).GroupsOf(record) | 1;
        writer.Add(LogEntryKind.WalRecord, record.Start, record.End, groups, record.Bytes, Stopwatch.GetTimestamp());
        writer.Ship();
        await writer.WhenDurableAsync(checkpoint.End).WaitAsync(stop).ConfigureAwait(false);
        _promoted.EndsWith(checkpoint);
        while (progress.ReplayLsn < checkpoint.End)
        {
            if (Stopwatch.GetElapsedTime(began) > patience)
            {
                return null;
            }

            await Task.Delay(LookPause, stop).ConfigureAwait(false);
        }

        return (control, checkpoint);
    }

    /// <summary>Gives the open volume to the caller, after <see cref="RunAsync"/> has succeeded.</summary>
    public PromotedVolume TakeVolume() => Interlocked.Exchange(ref _promoted, null)!;

    /// <summary>Ends the epoch, unless the volume was taken.</summary>
    public ValueTask DisposeAsync() => _promoted?.DisposeAsync() ?? default;

    /// <summary>A checkpoint after a handover would fork the volume from its peer.</summary>
    private async Task<bool> MayWriteAsync(VolumeWriter writer, TimeSpan patience, CancellationToken stop)
    {
        using var limit = stop.WithTimeout(patience);
        try
        {
            options.Terms.Store(TermRecord.Find((await VolumeEnd.ReadAsync(options, writer, logger, limit.Token).ConfigureAwait(false)).Files));
            return !options.Terms.IsStandby;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
