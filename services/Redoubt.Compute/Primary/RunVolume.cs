using Redoubt.Compute.Life;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;

namespace Redoubt.Compute.Primary;

/// <summary>The opened volume and its writer. It passes the writer's events on to the run.</summary>
internal sealed class RunVolume(RunContext run, OpenedVolume opened, IReadOnlyList<GrpcSegment> segments, PromotedVolume? promoted)
{
    private static readonly TimeSpan AnnounceTimeout = TimeSpan.FromSeconds(1);

    public OpenedVolume Opened { get; } = opened;

    /// <summary>Not null if the run continues a promotion's epoch. The writer is then running already.</summary>
    public PromotedVolume? Promoted { get; } = promoted;

    public VolumeWriter Writer { get; } = promoted?.Writer ?? VolumeWriters.Create(opened, segments, run.Options, run.Metrics, run.Logger);

    public GroupRouter Router { get; } = new(run.Options.Shape.Groups);

    /// <summary>Receives the lease and the state of free space, once the commit path exists.</summary>
    public LogPage? Page { get; set; }

    public IEnumerable<StorageProcess> Processes => segments.Select(s => s.Process).Distinct();

    /// <summary>Connects the writer's events to the run, and has the run's teardown dispose of the writer.</summary>
    public void Attach(CancellationToken stop)
    {
        run.Teardown.Add(TeardownStep.PromotedConnections, () => Promoted?.Connections?.Dispose());
        run.Teardown.AddAwaited(TeardownStep.Writer, CloseAsync);
        Writer.Fenced = OnFenced;
        Writer.CheckpointAsked = () => _ = run.Checkpoints.RunAsync(stop);
        Writer.Broken = run.Failures.ReportBroken;
        Writer.LeaseMoved = until => Page?.SetLease(until);
        Writer.RoomChanged = OnFreeSpaceChanged;
        Writer.LeaseLost = run.Failures.ReportLeaseLost;
        Promoted?.ForwardFailure();
        run.Status.Writer = Writer;
        if (Promoted is not null && !Writer.MayGrow)
        {
            OnFreeSpaceChanged(mayGrow: false);
        }
    }

    /// <summary>The WAL in storage, read from the most advanced copies first.</summary>
    public EarlierLog StoredLog() =>
        new([.. segments.OrderByDescending(s => Writer.Scl(s.Group, s.Copy))], run.Options.Shape.Groups, Opened.Epoch,
            run.Options.PgVersion);

    public Task AnnounceVdlAsync() => Writer.AnnounceVdlAsync(AnnounceTimeout);

    private void OnFenced(FencedException e)
    {
        run.Failures.ReportFenced();
        run.Logger.Fenced(e.Message);
    }

    private void OnFreeSpaceChanged(bool mayGrow)
    {
        Page?.SetRoom(mayGrow);
        run.Logger.RoomChanged(mayGrow
            ? "storage has free space again: tables can grow"
            : $"{run.Status.WhyFull}: tables cannot grow until it is expanded or data is deleted");
    }

    private ValueTask CloseAsync()
    {
        run.Status.Gate = null;
        run.Status.LastVdl = Writer.Vdl;
        run.Status.Writer = null;
        run.Status.EarlierLogBytes += Writer.Streams.Sum(g => g.Sum(s => s.BytesSent));
        return Writer.DisposeAsync();
    }
}
