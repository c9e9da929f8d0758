using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Disks;
using Redoubt.Storage.History;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Volumes;

/// <summary>This node's copy of one open volume, the root or a branch: its segments, their tasks, and its computes' files.</summary>
internal sealed class VolumeHost : IDisposable
{
    private readonly VolumeWorkers _workers;
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _tasks = [];

    /// <summary>Opens the segments. Nothing runs before <see cref="Start"/>.</summary>
    /// <param name="opened">Is called after each segment has opened.</param>
    /// <exception cref="LogFiles.LogFormatException">A folder is foreign, damaged or of a newer format.</exception>
    public VolumeHost(VolumeParts parts, Action? opened = null)
    {
        Parts = parts;
        _workers = parts.Parents is null ? parts.Scheduler.Roots : parts.Scheduler.Branches;
        Spills = new SpillFiles(Options.DataDir, parts.Space);
        WorkingSets = new WorkingSetFiles(Options.DataDir);
        try
        {
            for (int group = 0; group < Options.Shape.Groups; group++)
            {
                Segments.Add(new Segment(parts, group, () => _workers.Kick(Segments), Hurry));
                opened?.Invoke();
            }
        }
        catch
        {
            Dispose();
            throw;
        }

        History = new VolumeHistory([.. Segments.Select(s => s.ForHistory)], parts.Snapshots, parts.Archive);
    }

    /// <summary>Raised after each round of maintenance, on its thread.</summary>
    public event Action? Maintained;

    public VolumeParts Parts { get; }

    public string Id => Options.Volume;

    public VolumeOptions Options => Parts.Options;

    public WorkBudget Budget => Parts.Budget;

    public PeerSet Peers => Parts.Peers;

    public SnapshotMaker Snapshots => Parts.Snapshots;

    public List<Segment> Segments { get; } = [];

    /// <summary>Answers queries about the volume's past.</summary>
    public VolumeHistory History { get; }

    /// <summary>The computes' temporary files.</summary>
    public SpillFiles Spills { get; }

    /// <summary>The lists from which computes warm their caches.</summary>
    public WorkingSetFiles WorkingSets { get; }

    /// <summary>Counts the worker threads that are using this volume, so that it is not disposed under them.</summary>
    public Holds Workers { get; } = new();

    /// <summary>The number of maintenance rounds since the volume was opened. Only the maintenance thread writes it.</summary>
    public int Upkeeps { get; private set; }

    /// <summary>True while a branch is open for its scrub. It is then scrubbed in every round, and not only in its turn.</summary>
    public bool IsVisited { get; set; }

    private Scheduler Scheduler => Parts.Scheduler;

    public void Start()
    {
        _workers.Add(this);
        var stopping = _stopping.Token;
        if (History.SummarizesAhead)
        {
            _tasks.Add(Scheduler.RepeatAsync(
                Scheduler.Background, Budget, () => (VolumeHistory.SummarizeEvery, Options.Node.IdleUpkeepEvery),
                () => History.Summarize(stopping), stopping));
        }

        if (Parts.Archive is not null)
        {
            _tasks.Add(Scheduler.RepeatAsync(
                Scheduler.Background, Budget, () => (VolumeHistory.SummarizeEvery, Options.Node.IdleUpkeepEvery),
                () => History.ArchiveSummaries(Segments[0].Archive?.State.IsWriter == true, stopping), stopping));
        }

        foreach (var segment in Segments)
        {
            _tasks.Add(Task.Run(() => segment.RunGossipAsync(stopping)));
            _tasks.Add(Task.Run(() => segment.RunPinSyncAsync(stopping)));
            if (Parts is { Source: { } source, CopiesSource: true })
            {
                _tasks.Add(Scheduler.Background.RunAsync(() => segment.RunRestore(source, stopping)));
            }

            if (segment.Archive is { } archive)
            {
                _tasks.Add(RunAsync(archive, stopping));
            }
        }
    }

    /// <summary>Archives a segment's WAL and base backups until it is cancelled.</summary>
    public Task RunAsync(SegmentArchive archive, CancellationToken cancellation) => Task.WhenAll(
        Task.Run(
            () => archive.RunLogAsync(Segments[0].ReadSystemIdentifier, Segments.ConvertAll(s => s.Core), cancellation),
            CancellationToken.None),
        Scheduler.RepeatAsync(
            Scheduler.Blocking, Budget, () => archive.Bases.Pause, () => archive.Bases.TakeTurn(Scheduler.BackgroundNice, cancellation),
            cancellation));

    /// <summary>One round of maintenance, on its thread.</summary>
    public void Maintain(bool scrubs)
    {
        foreach (var segment in Segments)
        {
            segment.Log.PretendFull = Parts.Drills.Full;
            segment.UpkeepSafely();
            if (scrubs && !Budget.IsResting)
            {
                segment.ScrubSafely();
            }
        }

        History.TrimSafely();
        Upkeeps++;
        Maintained?.Invoke();
    }

    /// <exception cref="UnknownSegmentException">The id is of another volume, or of a group that this volume does not have.</exception>
    public Segment Find(SegmentId? id) => id is not null && id.Volume == Id && id.Group < (uint)Segments.Count
        ? Segments[(int)id.Group]
        : throw new UnknownSegmentException(
            $"{Options.Name} holds volume {Id}, groups 0 to {Segments.Count - 1}; asked for volume '{id?.Volume}' group {id?.Group}");

    public void DropWriters() => Segments.ForEach(s => s.DropSessions());

    /// <summary>Stops retrying the appends that fail, as on a full disk, for good. The volume is about to close.</summary>
    public void GiveUpAppends() => Segments.ForEach(s => s.Log.GiveUpRetries());

    /// <param name="timeout">How long to wait for the tasks.</param>
    public async Task StopAsync(TimeSpan timeout)
    {
        GiveUpAppends();
        await _stopping.CancelAsync().ConfigureAwait(false);
        Budget.Wake();
        await Task.WhenAll(_tasks).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _workers.Remove(this);
        await Workers.CloseAsync().ConfigureAwait(false);
    }

    /// <summary>Flushes and closes the segments. A started volume is stopped first.</summary>
    public void Dispose()
    {
        Segments.ForEach(s => s.Dispose());
        Spills.Dispose();
        Parts.Disk.Close();
    }

    private void Hurry()
    {
        Budget.Wake();
        _workers.Hurry();
    }
}
