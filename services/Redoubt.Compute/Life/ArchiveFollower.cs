using System.Diagnostics;
using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Archive.Targets;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Follow;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Control.Peers;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>
/// The writer of a volume that has no primary: it writes what another volume's storage archives, byte for byte, under an epoch of its own. So this storage, and the
/// replicas on it, know no difference, and who is promoted takes the volume from it as from any primary (docs/decisions/0075). It calls <c>promote</c> when the WAL ends with
/// a record that makes this volume the primary.
/// </summary>
internal sealed class ArchiveFollower(
    ComputeOptions options, IReadOnlyList<StorageProcess> processes, AgentMetrics metrics, AgentStatus status, Action promote, ILogger logger)
{
    private const int ShipBytes = 256 << 10;
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LineageEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan UrgentPause = TimeSpan.FromMilliseconds(100);
    private readonly TermState _terms = options.Terms;
    private readonly FollowProgress _progress = new(options.Follow?.Place ?? "");
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private ulong _mine;

    /// <summary>Null: the cluster is demoted, and has no peer.</summary>
    private FollowedArchive? Source => _terms.Newest?.PeerOf(options.Volume) is not { } peer ? options.Follow
        : _terms.Settings is { Url: { } url } settings ? new FollowedArchive(url, peer, settings.KeyFile)
        : options.Follow?.Volume == peer ? options.Follow : null;

    /// <summary>A change of any of these has the volume opened again, even while the store does not answer.</summary>
    private (FollowedArchive?, bool, TermRecord?) Orders =>
        (Source, _terms.IsPromotionDue, _terms.Newest is { Forced: true } forced && forced.Primary != options.Volume ? forced : null);

    /// <summary>Begins.</summary>
    public void Start()
    {
        status.Follow = _progress;
        _running = Task.WhenAll(Task.Run(RunAsync, CancellationToken.None), Task.Run(WatchLineageAsync, CancellationToken.None));
    }

    /// <summary>Ends it: what it has not sent yet is in the archive still.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        status.Follow = null;
    }

    private async Task RunAsync()
    {
        var pause = LookEvery;
        while (!_stop.IsCancellationRequested)
        {
            var changed = _terms.Changed;
            long began = Stopwatch.GetTimestamp();
            try
            {
                await FollowAsync(_stop.Token).ConfigureAwait(false);
                if (_terms.IsSuccessor)
                {
                    promote();
                    await _terms.WhenAsync(() => _terms.IsStandby, _stop.Token).ConfigureAwait(false);
                }

                continue;
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (FencedException e)
            {
                _ = _progress.Fail($"another writer has the volume ({e.Message})");
                logger.Fenced(e.Message);
                return;
            }
            catch (Exception e)
            {
                // The store is away, the log in it has a gap, or storage is away: whatever it is, what is here stays readable.
                string why = e is ObjectStoreException or ArchiveException or LogFrameException or VolumeMismatchException or TruncationRefusedException or IOException or ConfigurationException ? e.Message : e.ToString();
                if (_progress.Fail(why))
                {
                    logger.FollowFailing(_progress.Place, why);
                }
            }

            pause = Stopwatch.GetElapsedTime(began) > LongestPause ? LookEvery : TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, LongestPause.Ticks));
            await changed.WaitAsync(pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>An archive that gets nothing new may be of a quiet cluster, or of a volume that an in-place restore has replaced.</summary>
    private async Task WatchLineageAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            var followed = Source;
            _progress.Superseded = null;
            await (followed is null ? Task.CompletedTask : WatchLineageAsync(followed)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _terms.WhenAsync(() => Source != followed, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WatchLineageAsync(FollowedArchive followed)
    {
        using var store = followed.Open().Store;
        var catalog = new ArchiveCatalog(store, ObjectSeal.FromFileWhenThere(followed.KeyFile));
        while (!_stop.IsCancellationRequested && Source == followed)
        {
            try
            {
                await catalog.ListAsync(_stop.Token).ConfigureAwait(false);
                string? warning = (await catalog.SuccessorAsync(followed.Volume, _stop.Token).ConfigureAwait(false))?.Warning
                    ?? (_terms.Settings.Url is null ? await DivergenceAsync(catalog, followed.Volume).ConfigureAwait(false) : null);
                if (warning is not null && _progress.Superseded is null)
                {
                    logger.FollowFailing(followed.Place, warning);
                }

                _progress.Superseded = warning;
            }
            catch (Exception e) when (e is ObjectStoreException or ArchiveException or LogFrameException or OperationCanceledException)
            {
                // What is known stays so. Who reads the log says what is wrong with the store.
            }

            await Task.Delay(LineageEvery * (_progress.Superseded is null ? 1 : 6), _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<string?> DivergenceAsync(ArchiveCatalog catalog, string volume) =>
        await PeerArchive.ReadNoteAsync(catalog.Open(volume), _stop.Token).ConfigureAwait(false) is { Role: PeerRoles.Diverged } note
            ? $"the followed cluster has diverged from its promoted peer, volume {note.Peer}" : null;

    /// <exception cref="ArchiveException">The present primary would not stop for a promotion.</exception>
    private async Task RequireFencingAsync(VolumeArchive archive, CancellationToken stop)
    {
        var note = await PeerArchive.ReadNoteAsync(archive, stop).ConfigureAwait(false);
        bool isFenced = note is null or { Role: PeerRoles.Primary } || (note.Role != PeerNote.Left && note.Peer == options.Volume);
        if (_terms.OtherSuccessor is not null || !isFenced)
        {
            throw new ArchiveException("its peer has left the pair, or another standby has taken over, so that both would take writes");
        }
    }

    /// <summary>Opens the volume and writes until something fails, the <see cref="Orders"/> change, or it is the primary's.</summary>
    private async Task FollowAsync(CancellationToken stop)
    {
        var me = options.Turn.Writer(options.Name) with { IsFollower = true };
        var segments = GrpcSegment.AllOf(processes, options.Volume, options.Shape, options.PgVersion, me.ToString());
        var opener = new VolumeOpener(options.Shape, options.PgVersion, segments, new OpenerEvents(missing => _progress.Fail(missing), logger), TimeProvider.System) { Writer = me };
        var volume = await opener.OpenAsync(_mine, stop).ConfigureAwait(false);
        _mine = opener.HighestAsked;
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Exception? reason = null;
        void Fail(Exception e)
        {
            reason = e;
            failed.Cancel();
        }

        await using (var writer = VolumeWriters.Create(volume, segments, options, metrics, logger))
        {
            writer.Fenced = Fail;
            writer.Broken = Fail;
            writer.FixReadFloor();
            writer.Start();
            status.Writer = writer;
            _progress.Begin();
            _progress.LastCommit = new Lsn(volume.End.Vdl);
            var watching = Task.CompletedTask;
            try
            {
                var data = await VolumeEnd.ReadAsync(options, writer, logger, failed.Token).ConfigureAwait(false);
                _terms.Store(TermRecord.Find(data.Files));
                var orders = Orders;
                if (_terms.IsPromotionDue)
                {
                    var control = VolumeEnd.ControlOf(data, volume);
                    await AgentRecords.At(control, options, writer, logger).BeginTermAsync(_terms.Takeover(control.Lsn), failed.Token).ConfigureAwait(false);
                }
                else if (!_terms.IsSuccessor)
                {
                    watching = _terms.WhenAsync(() => Orders != orders, failed.Token).ContinueWith(_ => failed.Cancel(), TaskScheduler.Default);
                    await CopyUnlessDivergedAsync(new SharedHistory(_terms, volume, segments), data, writer, failed.Token).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (reason is not null)
            {
                throw reason;
            }
            catch (OperationCanceledException) when (failed.IsCancellationRequested && !stop.IsCancellationRequested)
            {
                // The orders have changed.
            }
            finally
            {
                await failed.CancelAsync().ConfigureAwait(false);
                await watching.ConfigureAwait(false);
                status.Writer = null;
                status.EarlierLogBytes += writer.Streams.Sum(g => g.Sum(s => s.BytesSent));
            }
        }
    }

    private async Task CopyUnlessDivergedAsync(SharedHistory history, BootstrapData data, VolumeWriter writer, CancellationToken stop)
    {
        try
        {
            var followed = Source ?? throw new ConfigurationException("the cluster is demoted, and has no peer to follow; name its peer again");
            _progress.Place = followed.Place;
            await history.RequireBeforeForkAsync(data, options.Volume, stop).ConfigureAwait(false);
            _progress.Divergence = null;
            logger.Following(followed.Place, new Lsn(writer.Vdl));
            var (archive, store) = followed.Open();
            using (store)
            {
                // A wrong URL would look like a quiet primary.
                _ = await archive.FindAsync("", stop).ConfigureAwait(false)
                    ?? throw new ArchiveException($"{followed.Place} has no archive of volume {followed.Volume}");
                await CopyAsync(archive, history, writer, stop).ConfigureAwait(false);
            }
        }
        catch (DivergedException e)
        {
            _progress.Divergence = e;
            _ = _progress.Fail(e.Message);
            logger.FollowFailing(_progress.Place, e.Message);
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(false);
        }
    }

    private async Task CopyAsync(VolumeArchive archive, SharedHistory history, VolumeWriter writer, CancellationToken stop)
    {
        var lease = new ArchiveLease(archive, TimeProvider.System) { Warn = logger.ArchiveLeaseFailed };
        var (log, at) = (new ArchivedLog(archive, writer.Volume.End), new Lsn(writer.Volume.End.Vdl));
        var (term, committed) = (_terms.Stored, _progress.CommitTicks);
        Task? proof = null;
        long active = Stopwatch.GetTimestamp();
        var durable = at;
        while (true)
        {
            long looked = Environment.TickCount64;
            var (changed, settings) = (_terms.Changed, _terms.Settings);
            await foreach (var entries in log.ReadAsync(stop).ConfigureAwait(false))
            {
                await (proof ??= history.RequireSameEndAsync(archive, stop)).ConfigureAwait(false);
                active = Stopwatch.GetTimestamp();
                _ = lease.RenewAsync(durable.Value);
                int bytes = 0;
                foreach (var entry in entries)
                {
                    writer.Add(entry, Stopwatch.GetTimestamp());
                    at = entry.Kind.EndsRecord() ? entry.End : at;
                    if (entry.Kind == LogEntryKind.RecordEnd || entry.CommittedAt is not null)
                    {
                        _progress.LastCommit = entry.End;
                        committed = entry.CommittedAt?.UtcTicks ?? committed;
                    }
                    else if (entry.Kind == LogEntryKind.WalRecord
                        && KeptFile.Sets(new WalRecord(entry.Start, entry.End, entry.Body), TermRecord.Path, out var contents))
                    {
                        term = TermRecord.Parse(contents);
                    }

                    bytes += entry.Body.Length;
                    if (bytes > ShipBytes)
                    {
                        bytes = 0;
                        writer.Ship();
                        writer.WaitForRoom(stop);
                    }
                }

                writer.Ship();
                writer.WaitForRoom(stop);
            }

            await writer.WhenDurableAsync(at).WaitAsync(stop).ConfigureAwait(false);
            durable = at;
            _ = lease.RenewAsync(durable.Value);
            _progress.Complete(looked);
            _progress.CommitTicks = committed;

            // Only at the archive's end: a handover that was taken back is followed by another record.
            _terms.Store(term);
            if (settings.Promote == _terms.Term && _progress.Superseded is null)
            {
                await new TargetProof(archive).RequireEndAsync(at.Value, stop).ConfigureAwait(false);
                await (settings.PromotesNow ? Task.CompletedTask : RequireFencingAsync(archive, stop)).ConfigureAwait(false);
                _terms.CaughtUpFor = settings;
            }

            if (_terms.IsSuccessor || _terms.IsPromotionDue)
            {
                return;
            }

            var pause = _terms.IsUrgent ? UrgentPause : ListingPace.After(Stopwatch.GetElapsedTime(active));
            await Task.WhenAny(changed, Task.Delay(pause, stop)).ConfigureAwait(false);
            stop.ThrowIfCancellationRequested();
        }
    }
}
