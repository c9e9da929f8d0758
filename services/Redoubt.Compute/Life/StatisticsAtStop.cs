using System.Diagnostics;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Unlogged;
using Redoubt.Compute.Volume;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>
/// Appends what PostgreSQL has saved beside the WAL at a clean stop: <see cref="SlotsAtStop"/>, <see cref="ExactSequences"/>,
/// <see cref="UnloggedSave"/> and <see cref="KeptStatistics"/>. It ends with a checkpoint again, in storage and in this directory.
/// </summary>
internal sealed class StatisticsAtStop(ComputeOptions options, VolumeWriter writer, DataDirectory directory, ILogger logger)
{
    /// <summary>Bytes of records before a checkpoint and a wait for the quorum. A batch is held in memory.</summary>
    private const int BatchLength = 8 << 20;

    /// <summary>Bytes of pages that are saved even when storage is critically low on space. A full disk takes twice as much.</summary>
    private const int AlwaysSaved = 512 << 10;

    private static readonly TimeSpan BatchTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Storage often has space again as soon as it has removed WAL.</summary>
    private static readonly TimeSpan SpaceTimeout = TimeSpan.FromSeconds(5);

    private readonly UnloggedFiles _files = new(options.PgData, options.PgVersion);
    private UnloggedList? _list;
    private string? _cutBy;

    /// <summary>What storage had of the unlogged relations when the run began.</summary>
    public required UnloggedList? Before { get; init; }

    /// <summary>Why no further unlogged pages may be saved; null while they may. Without it, none are looked at.</summary>
    public required Func<string?>? ReasonToCut { get; init; }

    /// <summary>Bytes that the compute's disk may hold.</summary>
    public required long DiskSize { get; init; }

    /// <summary>Whether a start on another disk finds all unlogged relations.</summary>
    public bool HasSavedUnlogged { get; private set; }

    /// <summary>A standby without a slot needs the local WAL. Beyond so many appended bytes it is removed all the same, to make room.</summary>
    private ulong MostLocalWal => (ulong)Math.Clamp(DiskSize / 8, 2 * WalAddress.SegmentSize, 1 << 30);

    /// <summary>When it fails, the directory is as of its last checkpoint, and the next life sees whether the log has gone on.</summary>
    /// <param name="facts">Of the life that has ended.</param>
    /// <param name="abort">Ends the wait for a write quorum.</param>
    /// <returns>Whether the directory and storage end with that checkpoint.</returns>
    public async Task<bool> KeepAsync(LogFacts facts, CancellationToken abort)
    {
        try
        {
            var control = ControlState.FromControlFile(options.PgVersion, directory.ReadControl());
            if (writer.Vdl != control.Lsn.Value)
            {
                return false;
            }

            var unlogged = ReasonToCut is null ? null : new UnloggedSave(_files, directory.Map!, facts, Before);
            await AppendAsync(control, Records(control, facts, unlogged), abort).ConfigureAwait(false);
            _cutBy ??= unlogged?.Damage;
            HasSavedUnlogged = unlogged is not null && _cutBy is null;
            if (_cutBy is not null)
            {
                logger.UnloggedNotSaved(_cutBy);
            }
            else if (_list is not null)
            {
                logger.UnloggedSaved(unlogged!.Written);
            }

            if (_list is not null)
            {
                _files.Leave(_list, control.LastRecordStart);
            }

            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException or FencedException
            or WalFormatException or OperationCanceledException)
        {
            string reason = e is OperationCanceledException ? "there is no write quorum" : e.Message;
            logger.Warn($"statistics and unlogged tables could not be saved to storage: {reason}");
            return false;
        }
    }

    private IEnumerable<MadeRecord> Records(ControlState control, LogFacts facts, UnloggedSave? unlogged)
    {
        var pages = unlogged?.Records(control, () => MustCut(unlogged.Written)) ?? [];
        var sequences = ExactSequences.Records(control, facts, options.PgData, directory.Map!);
        foreach (var record in SlotsAtStop.Records(control, options.PgData).Concat(sequences).Concat(pages))
        {
            yield return record;
        }

        _list = unlogged?.ToList(options.Volume, control);
        foreach (var record in KeptStatistics.Records(control, options.PgData, _list is null ? [] : [(UnloggedList.Name, _list.Encode())]))
        {
            yield return record;
        }
    }

    /// <summary>Blocks while storage lacks space.</summary>
    private bool MustCut(long written)
    {
        long began = Stopwatch.GetTimestamp();
        while ((_cutBy = ReasonToCut?.Invoke()) is null && written >= AlwaysSaved && !writer.MayGrow)
        {
            if (Stopwatch.GetElapsedTime(began) > SpaceTimeout)
            {
                _cutBy = "storage is low on space, or the branch has reached its size limit";
                break;
            }

            Thread.Sleep(50);
        }

        return _cutBy is not null;
    }

    private async Task AppendAsync(ControlState control, IEnumerable<MadeRecord> records, CancellationToken abort)
    {
        var appender = AgentRecords.At(control, options, writer, logger);
        Lsn began = control.Lsn;
        bool isDone = false;
        using var next = records.GetEnumerator();
        while (!isDone)
        {
            await appender.AppendAsync(directory, Batch(), BatchTimeout, abort).ConfigureAwait(false);
            if (control.Lsn - began > MostLocalWal)
            {
                RemoveWalBefore(WalAddress.SegmentStart(control.LastRecordStart));
            }
        }

        // The list of the statistics names the checkpoint behind it, so no further batch may follow.
        IEnumerable<MadeRecord> Batch()
        {
            for (int length = 0; length < BatchLength && !isDone; length += next.Current.Bytes.Length)
            {
                if (!next.MoveNext())
                {
                    throw new InvalidOperationException("the records of a clean stop must end with the list of the statistics");
                }

                isDone = KeptStatistics.IsList(next.Current);
                yield return next.Current;
            }
        }
    }

    /// <summary>The oldest first, so that what stays has no gap. The next start fetches what replication slots need.</summary>
    private void RemoveWalBefore(Lsn first)
    {
        foreach (string path in Directory.GetFiles(Path.Combine(options.PgData, "pg_wal")).Order(StringComparer.Ordinal))
        {
            if (WalAddress.TryParseSegmentFileName(Path.GetFileName(path.AsSpan()), out _, out Lsn start) && start < first)
            {
                File.Delete(path);
            }
        }
    }
}
