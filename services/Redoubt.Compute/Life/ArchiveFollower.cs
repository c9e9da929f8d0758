using System.Diagnostics;
using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Follow;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>
/// The writer of a volume that has no primary: it writes what another volume's storage archives, byte for byte, under an epoch of its own. So this storage, and the
/// replicas on it, know no difference, and who is promoted takes the volume from it as from any primary (docs/decisions/0075).
/// </summary>
internal sealed class ArchiveFollower(
    ComputeOptions options, FollowedArchive followed, IReadOnlyList<StorageProcess> processes, AgentMetrics metrics, AgentStatus status, ILogger logger)
{
    private const int ShipBytes = 256 << 10;
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LineageEvery = TimeSpan.FromSeconds(10);
    private readonly FollowProgress _progress = new(followed.Place);
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private ulong _mine;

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
            long began = Stopwatch.GetTimestamp();
            try
            {
                await FollowAsync(_stop.Token).ConfigureAwait(false);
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
                string why = e is ObjectStoreException or ArchiveException or LogFrameException or VolumeMismatchException or TruncationRefusedException or IOException ? e.Message : e.ToString();
                if (_progress.Fail(why))
                {
                    logger.FollowFailing(followed.Place, why);
                }
            }

            pause = Stopwatch.GetElapsedTime(began) > LongestPause ? LookEvery : TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, LongestPause.Ticks));
            await Task.Delay(pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>An archive that gets nothing new may be of a quiet cluster, or of a volume that an in-place restore has replaced.</summary>
    private async Task WatchLineageAsync()
    {
        using var store = followed.Open().Store;
        var catalog = new ArchiveCatalog(store, ObjectSeal.FromFileWhenThere(followed.KeyFile));
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await catalog.ListAsync(_stop.Token).ConfigureAwait(false);
                string? warning = (await catalog.SuccessorAsync(followed.Volume, _stop.Token).ConfigureAwait(false))?.Warning;
                if (warning is not null && _progress.Superseded is null)
                {
                    logger.FollowFailing(followed.Place, warning);
                }

                _progress.Superseded = warning;
            }
            catch (Exception e) when (e is ObjectStoreException or LogFrameException or OperationCanceledException)
            {
                // What is known stays so. Who reads the log says what is wrong with the store.
            }

            await Task.Delay(LineageEvery * (_progress.Superseded is null ? 1 : 6), _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Opens the volume and writes until something fails.</summary>
    private async Task FollowAsync(CancellationToken stop)
    {
        var me = options.Turn.Writer(options.Name);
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

        var (archive, store) = followed.Open();
        using (store)
        await using (var writer = VolumeWriters.Create(volume, segments, options, metrics, logger))
        {
            writer.Fenced = Fail;
            writer.Broken = Fail;
            writer.FixReadFloor();
            writer.Start();
            status.Writer = writer;
            _progress.Begin();
            _progress.LastCommit = new Lsn(volume.End.Vdl);
            logger.Following(followed.Place, new Lsn(volume.End.Vdl));
            try
            {
                var lease = new ArchiveLease(archive, TimeProvider.System) { Warn = logger.ArchiveLeaseFailed };
                await CopyAsync(new ArchivedLog(archive, volume.End), lease, writer, new Lsn(volume.End.Vdl), failed.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (reason is not null)
            {
                throw reason;
            }
            finally
            {
                status.Writer = null;
                status.EarlierLogBytes += writer.Streams.Sum(g => g.Sum(s => s.BytesSent));
            }
        }
    }

    private async Task CopyAsync(ArchivedLog log, ArchiveLease lease, VolumeWriter writer, Lsn at, CancellationToken stop)
    {
        long active = Stopwatch.GetTimestamp();
        var durable = at;
        while (true)
        {
            long looked = Environment.TickCount64;
            await foreach (var entries in log.ReadAsync(stop).ConfigureAwait(false))
            {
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
            await Task.Delay(ListingPace.After(Stopwatch.GetElapsedTime(active)), stop).ConfigureAwait(false);
        }
    }
}
