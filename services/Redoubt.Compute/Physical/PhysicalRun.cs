using System.Diagnostics;
using Npgsql;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Control.Imports;
using Redoubt.Migration.Physical;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Imports;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;
using static Redoubt.Orchestration.Imports.PhysicalImport;

namespace Redoubt.Compute.Physical;

/// <summary>Runs the <see cref="PhysicalImport"/> workflow during one epoch of the volume.</summary>
internal sealed class PhysicalRun(ComputeOptions options, PhysicalOrders orders, VolumeWriter writer, ILogger logger)
    : IPlatform<View, Step>
{
    /// <summary>
    /// A lag of up to this many bytes counts as caught up, because storage takes that much in a small part of the cutover's pause.
    /// </summary>
    private const long CaughtUpBytes = 4 << 20;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200), RetryInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(5), DropTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StoragePollInterval = TimeSpan.FromMilliseconds(20);
    private readonly ImportedVolume _volume = new(options, writer);
    private Link? _link;

    /// <summary>Set once the cutover has closed the source to its clients.</summary>
    private SourceClosure? _closure;

    private string? _orderId;
    private string[]? _warnings;

    // Progress for the report: bytes of the base backup, bytes of WAL lag, and the estimated time left.
    private long? _copied, _total, _lag, _secondsLeft;

    private Stage Reached => _volume.Record?.Stage ?? Stage.Empty;

    /// <summary>Whether the order says that the import was completed once, whatever the volume says now.</summary>
    private bool WasComplete => orders.Order?.Reached == ImportMilestone.Complete;

    /// <summary>Whether the WAL is durable up to the end of the base backup.</summary>
    private bool IsConsistent => writer.Vdl >= _volume.Record?.BackupEnd;

    private string? FreeSpaceProblem => writer.MayGrow ? null
        : "The cluster's storage is nearly full, and the source keeps its WAL while the import waits; expand the storage, or cancel.";

    /// <summary>
    /// Runs the import. Returns when the volume must be opened again, to start PostgreSQL or to discard an unfinished copy.
    /// </summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            await _volume.LoadAsync(logger, cancellation);
            orders.HasBegun |= Reached != Stage.Empty;
            await Workflow.RunAsync<View, Step>(view => _volume.IsPartial ? [] : Plan(view), this, cancellation);
        }
        finally
        {
            orders.RunEnded();
            await DisconnectAsync();
        }
    }

    public Task<View> ObserveAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var goal = orders.Read()?.Goal;
        _orderId = orders.Order?.Id ?? _orderId;
        Show();
        return Task.FromResult(new View(Reached, goal)
        {
            IsChecked = orders.IsChecked,
            IsRefused = orders.IsRefused,
            IsConnected = _link is not null,
            IsCaughtUp = _link?.Streaming is not null && IsConsistent && _lag <= CaughtUpBytes,
            IsSourceClosed = _closure is not null,
            HasAllWal = _link?.Streaming is { IsCompletedSuccessfully: true },
            IsFailed = orders.Failure is not null,
            IsSlotDropped = orders.IsSlotDropped,
            WasComplete = WasComplete,
        });
    }

    public async Task DoAsync(Step step, CancellationToken cancellation)
    {
        try
        {
            await (step switch
            {
                Step.Check => orders.CheckAsync(isStart: Reached == Stage.Empty && orders.Order!.Goal != ImportGoal.Check, cancellation),
                Step.Copy => CopyAsync(cancellation),
                Step.Connect => ConnectAsync(cancellation),
                Step.Follow => FollowAsync(_link!, cancellation),
                Step.CloseSource => CloseSourceAsync(_link!, cancellation),
                Step.RecordCutover => RecordCutoverAsync(cancellation),
                Step.DropSlot => DropSlotAsync(cancellation),
                Step.Complete => CompleteAsync(cancellation),
                _ => Task.Delay(PollInterval, cancellation),
            });
        }
        // Before the cutover, an ImportFailedException ends the import, and any other error is shown and retried.
        catch (Exception e) when (e is not FencedException && Reached < Stage.CutOver && step != Step.RecordCutover)
        {
            cancellation.ThrowIfCancellationRequested();
            await DisconnectAsync();
            orders.IsChecked &= Reached == Stage.Empty;
            if (e is ImportFailedException)
            {
                orders.Failure = e.Message;
                return;
            }

            orders.Problem = e switch
            {
                Npgsql.PostgresException refused => $"The source says: {refused.MessageText}.",
                NpgsqlException or IOException => "The connection to the source was lost; check the server and the network.",
                _ => e.Message,
            };
            Show();
            await Task.Delay(RetryInterval, cancellation);
        }
    }

    private async Task CopyAsync(CancellationToken cancellation)
    {
        var source = orders.Source();
        await using var session = await source.OpenAsync(cancellation);
        await source.EndOtherSessionsAsync(session, cancellation);
        orders.HasBegun = true;
        await source.EnsureSlotAsync(session, cancellation);
        orders.Problem = null;
        Show();
        Stopwatch? copying = null;
        var shown = Stopwatch.StartNew();
        await _volume.CopyAsync(new BaseBackup(session, options.PgVersion), source.Name, GoesOn, cancellation);
        orders.IsChecked = false;
        _copied = _total;
        _secondsLeft = null;

        // Reports progress, and blocks while storage is full or behind. Returns false if the import was cancelled.
        bool GoesOn(long copied, long total)
        {
            copying ??= Stopwatch.StartNew();
            (_copied, _total) = (copied, total);
            while (true)
            {
                if (shown.Elapsed >= PollInterval)
                {
                    shown.Restart();
                    _secondsLeft = (long)(copying.Elapsed.TotalSeconds * (total - copied) / copied);
                    bool isCancelled = orders.Read()?.Goal == ImportGoal.Cancel;
                    orders.Problem = FreeSpaceProblem;
                    Show();
                    if (isCancelled)
                    {
                        return false;
                    }
                }

                if (writer.MayGrow && !_volume.IsAheadOfStorage)
                {
                    return true;
                }

                cancellation.WaitHandle.WaitOne(StoragePollInterval);
                cancellation.ThrowIfCancellationRequested();
            }
        }
    }

    private async Task ConnectAsync(CancellationToken cancellation)
    {
        var source = orders.Source();
        var stream = new SourceWal(source, options.PgVersion, new Lsn(_volume.Record!.BackupEnd));
        _link = new Link(source, await source.OpenAsync(cancellation), stream);
        await source.RequireSystemAsync(_link.Session, _volume.Control!.SystemIdentifier, cancellation);
        await source.EndOtherSessionsAsync(_link.Session, cancellation);
        _closure = await SourceClosure.FindAsync(source, _link.Session, cancellation);
        _volume.ClosingXid = _closure?.Xid ?? 0;
    }

    /// <summary>
    /// Starts streaming the source's WAL if necessary, waits one poll interval, and then confirms durable WAL and measures the lag.
    /// </summary>
    private async Task FollowAsync(Link link, CancellationToken cancellation)
    {
        if (link.Streaming is null)
        {
            if (await link.Source.EnsureSlotAsync(link.Session, cancellation))
            {
                _warnings = ["The import's slot was missing on the source. If an earlier primary still has it, it fills that server's "
                    + $"disk; run this there: {PhysicalSource.DropSlotSql(options.Volume)}"];
            }

            var end = link.End.Token;
            link.Streaming = Task.Run(() => link.Stream.RunAsync(_volume.Control!, _volume.Add, () => _volume.Ship(end), end), end);
        }

        if (await Task.WhenAny(link.Streaming, Task.Delay(PollInterval, cancellation)) == link.Streaming)
        {
            await link.Streaming;
            return;
        }

        var durable = new Lsn(writer.Vdl);
        if (_closure is not null || writer.Vdl < VdlRecovery.FirstRecord)
        {
            return; // the cutover has ended the session, or no record is durable yet
        }

        options.Creation.Record();
        link.Stream.Confirm(durable);
        long lag = Math.Max(0, (long)(await PhysicalSource.FlushedAsync(link.Session, cancellation)).Value - (long)writer.Vdl);

        // The time left is extrapolated from how fast the lag has shrunk since its first measurement.
        var (firstLag, since) = link.FirstLag ??= (lag, Stopwatch.GetTimestamp());
        _secondsLeft = lag switch
        {
            <= CaughtUpBytes => 0,
            _ when lag < firstLag => (long)(Stopwatch.GetElapsedTime(since).TotalSeconds * lag / (firstLag - lag)),
            _ => null,
        };
        _lag = lag;
        orders.Problem = FreeSpaceProblem;
    }

    /// <summary>
    /// Closes the source to its clients, as the first step of the cutover. If that is not possible, the request is refused.
    /// </summary>
    private async Task CloseSourceAsync(Link link, CancellationToken cancellation)
    {
        string? request = orders.Order!.Request;
        int unlogged = _volume.UnloggedCreated;
        SourceClosure? prepared = null;
        var closing = SourceClosure.CloseAsync(link.Source, () => orders.Pause = Stopwatch.StartNew(), PrepareAsync, cancellation);

        // The stream may reach the closing commit before the call returns, because that commit can wait for synchronous standbys after its
        // record is flushed.
        await Task.WhenAny(closing, link.Streaming!);
        try
        {
            if (link.Streaming!.IsCompletedSuccessfully || await closing is not { } refusal)
            {
                _closure = prepared;
            }
            else
            {
                (orders.Refusal, orders.Pause) = (refusal, null);
            }
        }
        catch (Exception e) when (e is NpgsqlException or CliException && prepared is null)
        {
            (orders.Refusal, orders.Pause) = ($"The source could not be closed ({e.Message.TrimEnd('.')}); cut over again.", null);
        }

        // The last check before the closing transaction commits. Returns the reason for a refusal, or null to go ahead.
        async Task<string?> PrepareAsync(SourceClosure closure, Lsn flushed)
        {
            try
            {
                // The wait also proves that no newer primary has opened the volume. One that opens it later finds this session on the
                // source, and ends it.
                await writer.WhenDurableAsync(flushed).WaitAsync(CatchUpTimeout, cancellation);
            }
            catch (TimeoutException)
            {
                return "The cluster's storage did not take the last WAL in time; check its health, and cut over again.";
            }

            if (_volume.UnloggedCreated != unlogged)
            {
                return "An unlogged table was created or truncated during the cutover; cut over again.";
            }

            if (options.Import.ReadOrder() is not { Goal: ImportGoal.Cutover } order || order.Request != request)
            {
                return "The cutover was withdrawn.";
            }

            prepared = closure;
            _volume.ClosingXid = closure.Xid;
            return null;
        }
    }

    private Task RecordCutoverAsync(CancellationToken cancellation)
    {
        var record = _volume.Record! with { Stage = Stage.CutOver, OrderId = _orderId, Warnings = [_closure!.Notice, .. _warnings ?? []] };
        return _volume.KeepAsync(record, cancellation);
    }

    /// <summary>
    /// Drops the source's slot and records the import as complete. Clients wait meanwhile, so the drop gets one short attempt.
    /// </summary>
    private async Task CompleteAsync(CancellationToken cancellation)
    {
        await DisconnectAsync();
        List<string> warnings = [.. _volume.Record!.Warnings ?? []];
        using var timeout = cancellation.WithTimeout(DropTimeout);
        try
        {
            await orders.Source().DropSlotAsync(timeout.Token);
        }
        catch (Exception e) when (e is CliException or NpgsqlException or FormatException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            string drop = PhysicalSource.DropSlotSql(options.Volume);
            warnings.Add($"The source may still have the import's slot, which fills its disk; run {drop}");
        }

        await _volume.KeepAsync(_volume.Record with { Stage = Stage.Complete, Warnings = warnings }, cancellation);
    }

    private async Task DropSlotAsync(CancellationToken cancellation)
    {
        await DisconnectAsync();
        try
        {
            await orders.Source().DropSlotAsync(cancellation);
        }
        catch (Exception e) when (e is CliException or FormatException && !orders.HasBegun)
        {
            // An import that could never log in has left no slot.
        }

        orders.IsSlotDropped = true;
        orders.Problem = null;
    }

    private async Task DisconnectAsync()
    {
        if (_link is { } link)
        {
            _link = null;
            _lag = _secondsLeft = null;
            await link.End.CancelAsync();
            await (link.Streaming ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await link.Session.DisposeAsync();
            link.End.Dispose();
        }
    }

    private void Show()
    {
        if (WasComplete && Reached < Stage.CutOver)
        {
            orders.ShowRewound();
            return;
        }

        var goal = orders.Order?.Goal;
        bool isRefused = orders.Refusal is not null;
        var (phase, message) = Reached switch
        {
            _ when Reached >= Stage.CutOver || (_closure is not null && orders.Failure is null) =>
                (ImportPhases.CuttingOver, "The source is closed."),
            _ when goal == ImportGoal.Cancel => (orders.IsSlotDropped ? ImportPhases.Cancelled : ImportPhases.Cancelling, null),
            _ when goal == ImportGoal.Check && _link is null && isRefused => (ImportPhases.Refused, null),
            _ when goal == ImportGoal.Check && _link is null => (orders.IsChecked ? ImportPhases.Checked : ImportPhases.Checking, null),
            _ when orders.Failure is not null => (ImportPhases.Failed, null),
            Stage.Empty when !orders.HasBegun => (isRefused ? ImportPhases.Refused : ImportPhases.Checking, null),
            Stage.Empty => (ImportPhases.Copying, "Copying a base backup."),
            _ when !IsConsistent => (ImportPhases.Copying, "Copying the WAL that was written during the base backup."),
            _ when goal == ImportGoal.Cutover && !isRefused => (ImportPhases.CuttingOver, "Catching up with the source."),
            _ => (ImportPhases.Following, (string?)null),
        };
        var report = orders.Report(phase, message);
        orders.ShowRunning(report with
        {
            Problem = phase == ImportPhases.Cancelled ? null : report.Problem,
            Warnings = _closure is null || orders.Failure is null ? _warnings : [_closure.Notice],
            BytesTotal = _total ?? orders.Check?.Bytes,
            BytesCopied = _copied,
            LagBytes = _lag,
            SecondsLeft = _secondsLeft,
            Leftovers = orders.HasBegun && !orders.IsSlotDropped ? [PhysicalSource.DropSlotSql(options.Volume)] : null,
        });
    }

    /// <summary>The connections to the source. They are replaced together after any error.</summary>
    private sealed record Link(PhysicalSource Source, NpgsqlConnection Session, SourceWal Stream)
    {
        public CancellationTokenSource End { get; } = new();

        /// <summary>Completes when the volume has all WAL before the closing commit; null before the stream has begun.</summary>
        public Task? Streaming { get; set; }

        /// <summary>The first lag that was measured on this link, with its timestamp.</summary>
        public (long Bytes, long At)? FirstLag { get; set; }
    }
}
