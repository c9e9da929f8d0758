using Prometheus;
using Redoubt.Control.Status;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Tls;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage;

/// <summary>The Prometheus metrics of a tenant, in a registry of its own.</summary>
public sealed class StorageMetrics
{
    private static readonly double[] LatencyBuckets =
        [.0001, .00025, .0005, .001, .002, .003, .005, .0075, .01, .02, .05, .1, .25, 1, 5];

    private readonly Counter _appendBytes;
    private readonly Counter _appendFrames;
    private readonly Histogram _fsync;
    private readonly Histogram _ack;
    private readonly Histogram _rotate;
    private readonly Histogram _read;
    private readonly Counter _pages;
    private readonly Counter _applied;
    private readonly Counter _coalesced;
    private readonly Counter _collected;
    private readonly Counter _examined;
    private readonly Counter _corruptionFound;
    private readonly Counter _corruptionRepaired;
    private readonly Counter _gossipBytes;
    private readonly Counter _fenced;
    private readonly Gauge _scl;
    private readonly Gauge _appliedLsn;
    private readonly Gauge _vdl;
    private readonly Gauge _lag;
    private readonly Gauge _epoch;
    private readonly Gauge _logBytes;
    private readonly Gauge _certificateExpires;
    private readonly Gauge _pageStoreBytes;
    private readonly Gauge _repairing;
    private readonly Gauge _parked;
    private readonly Gauge _quarantined;
    private readonly Counter _scrubbed;
    private readonly Counter _cacheHits;
    private readonly Counter _hotPages;
    private readonly Counter _cacheMisses;
    private readonly Gauge _pins;
    private readonly Gauge _pinsHeld;
    private readonly Gauge _pinOldest;
    private readonly Gauge _historyBytes;
    private readonly Gauge _historyFrom;
    private readonly Gauge _historyLimited;
    private readonly Gauge _hydratedPages;
    private readonly Gauge _pagesToHydrate;
    private readonly Gauge _archivedLsn;
    private readonly Gauge _archivedTime;
    private readonly Gauge _archiveLag;
    private readonly Gauge _archiveWriter;
    private readonly Counter _archivedBytes;
    private readonly Gauge _restoreEstimate;
    private readonly Gauge _restorable;
    private readonly Gauge _baseConfirmed;
    private readonly Gauge _restorableLsn;
    private readonly Gauge _restorableTime;
    private readonly Counter _archiveLosses;
    private readonly Gauge _branches;
    private readonly Gauge _branchesOpen;
    private readonly Gauge _branchesIncomplete;
    private readonly Gauge _branchBytes;
    private readonly Gauge _shardCurrent;

    public StorageMetrics()
    {
        Registry = Metrics.NewCustomRegistry();
        var factory = Metrics.WithCustomRegistry(Registry);
        string[] group = ["group"];
        _appendBytes = factory.CreateCounter("redoubt_storage_append_bytes_total", "Bytes of WAL written and fsynced.", group);
        _appendFrames = factory.CreateCounter("redoubt_storage_append_frames_total", "WAL frames acknowledged or stored.", group);
        _fsync = factory.CreateHistogram("redoubt_storage_fsync_seconds", "Duration of an fdatasync of the WAL.", group, Buckets());
        _ack = factory.CreateHistogram("redoubt_storage_ack_seconds", "Time from a WAL frame's arrival to its acknowledgement.", group, Buckets());
        _rotate = factory.CreateHistogram("redoubt_storage_log_rotate_seconds", "Time spent waiting for the next log file.", group, Buckets());
        _read = factory.CreateHistogram("redoubt_storage_get_pages_seconds", "Duration of one GetPages request.", group, Buckets());
        _pages = factory.CreateCounter("redoubt_storage_pages_served_total", "Pages served.", group);
        _applied = factory.CreateCounter("redoubt_storage_applied_bytes_total", "Bytes of WAL applied to the page store.", group);
        _coalesced = factory.CreateCounter("redoubt_storage_pages_coalesced_total", "Chains of page changes replaced by page images.", group);
        _collected = factory.CreateCounter("redoubt_storage_rows_collected_total", "Page store rows removed by garbage collection.", group);
        _examined = factory.CreateCounter("redoubt_storage_rows_examined_total", "Page store rows read by garbage collection.", group);
        _corruptionFound = factory.CreateCounter("redoubt_storage_corruption_found_total", "Corrupt WAL ranges and page store rows found.", group);
        _corruptionRepaired = factory.CreateCounter("redoubt_storage_corruption_repaired_total", "Corrupt WAL ranges and page store rows repaired from peers.", group);
        _gossipBytes = factory.CreateCounter("redoubt_storage_gossip_bytes_total", "Bytes of WAL and pages fetched from peers.", group);
        _fenced = factory.CreateCounter("redoubt_storage_fenced_writers_total", "Streams and requests refused because of a stale epoch.", group);
        _scl = factory.CreateGauge("redoubt_storage_scl_bytes", "Segment complete LSN, as a byte position.", group);
        _appliedLsn = factory.CreateGauge("redoubt_storage_applied_lsn_bytes", "LSN up to which WAL is applied to pages, as a byte position.", group);
        _vdl = factory.CreateGauge("redoubt_storage_vdl_bytes", "Highest volume durable LSN known to this copy, as a byte position.", group);
        _lag = factory.CreateGauge("redoubt_storage_apply_lag_bytes", "Durable WAL that is not applied to pages yet.", group);
        _epoch = factory.CreateGauge("redoubt_storage_epoch", "Highest writer epoch accepted.", group);
        _logBytes = factory.CreateGauge("redoubt_storage_log_file_bytes", "Size of all log files.", group);
        _certificateExpires = factory.CreateGauge("redoubt_tls_certificate_expires_timestamp_seconds", "Expiry of this process's mutual TLS certificate (Unix time).");
        _pageStoreBytes = factory.CreateGauge("redoubt_storage_page_store_bytes", "Size of the page store's files.", group);
        _repairing = factory.CreateGauge("redoubt_storage_repairing", "1 while the copy is being rebuilt from a peer or does not count in quorums yet.", group);
        _shardCurrent = factory.CreateGauge(
            "redoubt_storage_shard_current", "1 while this copy is a current holder of the shard. Only with three page copies.", "shard");
        _quarantined = factory.CreateGauge("redoubt_storage_quarantined", "1 while the copy is quarantined because its disk repeatedly corrupts data.", group);
        _scrubbed = factory.CreateCounter("redoubt_storage_scrubbed_bytes_total", "Bytes of WAL and page store rows checked by the scrubber.", "group", "what");
        _hotPages = factory.CreateCounter("redoubt_storage_hot_pages_served_total", "Pages served from memory, without the page store.", group);
        _cacheHits = factory.CreateCounter("redoubt_storage_cache_hits_total", "Page store blocks found in the block cache.", group);
        _cacheMisses = factory.CreateCounter("redoubt_storage_cache_misses_total", "Page store blocks read from files.", group);
        _pins = factory.CreateGauge("redoubt_storage_pins", "Snapshots known to this copy.", group);
        _pinsHeld = factory.CreateGauge("redoubt_storage_pins_held", "Snapshots that this copy can serve.", group);
        _pinOldest = factory.CreateGauge("redoubt_storage_pin_oldest_lsn", "LSN of the oldest snapshot, or 0 if there is none.", group);
        _historyBytes = factory.CreateGauge(
            "redoubt_storage_history_bytes", "Estimated size of the history window. Group 0 reports all groups.", group);
        _historyFrom = factory.CreateGauge(
            "redoubt_storage_history_from_timestamp_seconds", "Start of the history window (Unix time), or 0 if it is unknown.", group);
        _historyLimited = factory.CreateGauge(
            "redoubt_storage_history_limited", "1 while a limit makes the history window shorter than asked.", group);
        _hydratedPages = factory.CreateGauge("redoubt_storage_hydrated_pages", "Pages copied so far from the source of a restore.", group);
        _pagesToHydrate = factory.CreateGauge("redoubt_storage_pages_to_hydrate", "Estimated total of pages to copy from the source of a restore. Exact once all are copied.", group);
        _archivedLsn = factory.CreateGauge("redoubt_storage_archived_lsn_bytes", "End of the group's archived WAL, as known to this copy.", group);
        _archivedTime = factory.CreateGauge("redoubt_storage_archived_commit_timestamp_seconds", "Commit time of the newest archived transaction (Unix time). Reported by the archive writer.", group);
        _archiveLag = factory.CreateGauge("redoubt_storage_archive_lag_seconds", "Age of the oldest durable WAL that is not archived.", group);
        _archiveWriter = factory.CreateGauge("redoubt_storage_archive_writer", "1 if this copy writes the group's archive.", group);
        _archivedBytes = factory.CreateCounter("redoubt_storage_archived_bytes_total", "Bytes written to the archive.", group);
        _restoreEstimate = factory.CreateGauge(
            "redoubt_storage_archive_restore_estimate_seconds", "Estimated time until a restore to the end of the archive answers queries. Reported by the archive writer.", group);
        _restorable = factory.CreateGauge("redoubt_storage_archive_restorable", "1 if this copy writes the group's archive, the newest base backup is complete, and the WAL after it has no gap.", group);
        _baseConfirmed = factory.CreateGauge(
            "redoubt_storage_archive_base_confirmed", "1 if this copy writes the group's archive, and the newest base backup is confirmed.", group);
        _restorableLsn = factory.CreateGauge("redoubt_storage_archive_window_lsn_bytes", "Bounds (from, to) of the point-in-time recovery window as LSNs, or 0 without one. Reported by the archive writer.", "group", "bound");
        _restorableTime = factory.CreateGauge("redoubt_storage_archive_window_timestamp_seconds", "Bounds (from, to) of the point-in-time recovery window (Unix time), or 0 if unknown.", "group", "bound");
        _archiveLosses = factory.CreateCounter("redoubt_storage_archive_losses_total", "Audits that found objects missing from the archive.", group);
        _branches = factory.CreateGauge("redoubt_storage_branches", "Branches known to this copy, including deleted ones that still have children.");
        _parked = factory.CreateGauge("redoubt_storage_parked", "1 while this copy, a tenant of a pool, has closed its files.");
        _branchesOpen = factory.CreateGauge("redoubt_storage_branches_open", "Branches whose segments are open in this process.");
        _branchesIncomplete = factory.CreateGauge("redoubt_storage_branches_incomplete", "Branches in whose quorums this copy does not count yet, or that it has to repair.");
        _branchBytes = factory.CreateGauge("redoubt_storage_branch_bytes", "Disk space used by all branches on this copy.");
    }

    /// <summary>What <c>/metrics</c> exposes.</summary>
    public CollectorRegistry Registry { get; }

    /// <summary>The counters of one group's segment.</summary>
    public SegmentCounters Of(int group) => new(this, group.ToString(System.Globalization.CultureInfo.InvariantCulture));

    /// <summary>Every look at the metrics is one at the certificate's files too.</summary>
    public void Certificate(TlsIdentity identity) => Registry.AddBeforeCollectCallback(() => _certificateExpires.Set(identity.Current.NotAfter.ToUnixTimeSeconds()));

    /// <summary>Every look at the metrics asks how the branches are; null: there are none.</summary>
    internal void Branches(Func<BranchesReport?> report) => Registry.AddBeforeCollectCallback(() =>
    {
        var now = report();
        _branches.Set(now?.Count ?? 0);
        _branchesOpen.Set(now?.Open ?? 0);
        _branchesIncomplete.Set(now?.Incomplete ?? 0);
        _branchBytes.Set(now?.Bytes ?? 0);
    });

    /// <summary>Every look at the metrics asks whether the tenant is parked.</summary>
    internal void Parked(Func<bool> isParked) => Registry.AddBeforeCollectCallback(() => _parked.Set(isParked() ? 1 : 0));

    /// <summary>Every look at the metrics asks which shards are current here. A volume of full copies has no such series.</summary>
    internal void Shards(Func<(ShardsReport? Report, bool LacksData)> look) => Registry.AddBeforeCollectCallback(() =>
    {
        var (report, lacksData) = look();
        foreach (var (shard, holders) in (report?.Holders ?? []).Index())
        {
            string label = shard.ToString(System.Globalization.CultureInfo.InvariantCulture);
            if (holders.Count < PageLayouts.Copies)
            {
                _shardCurrent.WithLabels(label).Set(report!.IsIntact && !lacksData && report.Held.Contains(shard) ? 1 : 0);
            }
            else
            {
                _shardCurrent.RemoveLabelled(label);
            }
        }
    });

    private static HistogramConfiguration Buckets() => new() { Buckets = LatencyBuckets };

    /// <summary>One segment's counters, label resolved once.</summary>
    public sealed class SegmentCounters(StorageMetrics m, string group)
    {
        private readonly Counter.Child _appendBytes = m._appendBytes.WithLabels(group);
        private readonly Counter.Child _appendFrames = m._appendFrames.WithLabels(group);
        private readonly Histogram.Child _fsync = m._fsync.WithLabels(group);
        private readonly Histogram.Child _ack = m._ack.WithLabels(group);
        private readonly Histogram.Child _rotate = m._rotate.WithLabels(group);
        private readonly Histogram.Child _read = m._read.WithLabels(group);
        private readonly Counter.Child _pages = m._pages.WithLabels(group);
        private readonly Counter.Child _applied = m._applied.WithLabels(group);
        private readonly Counter.Child _coalesced = m._coalesced.WithLabels(group);
        private readonly Counter.Child _collected = m._collected.WithLabels(group);
        private readonly Counter.Child _examined = m._examined.WithLabels(group);
        private readonly Counter.Child _found = m._corruptionFound.WithLabels(group);
        private readonly Counter.Child _repaired = m._corruptionRepaired.WithLabels(group);
        private readonly Counter.Child _gossip = m._gossipBytes.WithLabels(group);
        private readonly Counter.Child _fenced = m._fenced.WithLabels(group);
        private readonly Gauge.Child _scl = m._scl.WithLabels(group);
        private readonly Gauge.Child _appliedLsn = m._appliedLsn.WithLabels(group);
        private readonly Gauge.Child _vdl = m._vdl.WithLabels(group);
        private readonly Gauge.Child _lag = m._lag.WithLabels(group);
        private readonly Gauge.Child _epoch = m._epoch.WithLabels(group);
        private readonly Gauge.Child _logBytes = m._logBytes.WithLabels(group);

        private readonly Gauge.Child _pageStoreBytes = m._pageStoreBytes.WithLabels(group);
        private readonly Gauge.Child _repairing = m._repairing.WithLabels(group);
        private readonly Counter.Child _hotPages = m._hotPages.WithLabels(group);
        private readonly Counter.Child _cacheHits = m._cacheHits.WithLabels(group);
        private readonly Counter.Child _cacheMisses = m._cacheMisses.WithLabels(group);
        private readonly Gauge.Child _quarantined = m._quarantined.WithLabels(group);
        private readonly Counter.Child _scrubbedLog = m._scrubbed.WithLabels(group, "log");
        private readonly Counter.Child _scrubbedRows = m._scrubbed.WithLabels(group, "rows");

        /// <summary>Damaged things found so far.</summary>
        public double CorruptionFound => _found.Value;

        /// <summary>Damaged things repaired so far.</summary>
        public double CorruptionRepaired => _repaired.Value;

        /// <summary>Log and page bytes fetched from peers so far.</summary>
        public double GossipBytes => _gossip.Value;

        /// <summary>Rows removed below the horizon so far.</summary>
        public double RowsCollected => _collected.Value;

        /// <summary>A number that grows whenever WAL is applied or fetched, or rows are collected.</summary>
        internal double WorkDone => _applied.Value + _gossip.Value + _collected.Value;

        /// <summary>Bytes that the scrub has read so far.</summary>
        internal double ScrubbedBytes => _scrubbedLog.Value + _scrubbedRows.Value;

        public void Synced(TimeSpan took, int bytes)
        {
            _fsync.Observe(took.TotalSeconds);
            _appendBytes.Inc(bytes);
        }

        public void Rotated(TimeSpan took) => _rotate.Observe(took.TotalSeconds);

        public void Acked(TimeSpan took)
        {
            _ack.Observe(took.TotalSeconds);
            _appendFrames.Inc();
        }

        public void Read(TimeSpan took, int pages)
        {
            _read.Observe(took.TotalSeconds);
            _pages.Inc(pages);
        }

        public void ReadHot(int pages) => _hotPages.Inc(pages);

        public void Applied(long bytes) => _applied.Inc(bytes);

        public void Coalesced(int pages) => _coalesced.Inc(pages);

        public void Collected(long rows) => _collected.Inc(rows);

        internal void Examined(long rows) => _examined.Inc(rows);

        public void Corrupt() => _found.Inc();

        public void Repaired() => _repaired.Inc();

        public void Gossiped(long bytes) => _gossip.Inc(bytes);

        public void Quarantined(bool isOut) => _quarantined.Set(isOut ? 1 : 0);

        public void Fenced() => _fenced.Inc();

        /// <summary>Of the page store's blocks, since the last time.</summary>
        public void Cache(ulong hits, ulong misses)
        {
            _cacheHits.Inc(hits);
            _cacheMisses.Inc(misses);
        }

        /// <summary>Pins of snapshots as they are now.</summary>
        internal void Pins(IReadOnlyList<SnapshotPin> pins)
        {
            var inForce = pins.Where(p => p.IsInForce() && !p.IsOfBranch() && !p.IsOfStream()).ToArray();
            m._pins.WithLabels(group).Set(inForce.Length);
            m._pinsHeld.WithLabels(group).Set(inForce.Count(p => p.IsHeld));
            m._pinOldest.WithLabels(group).Set(inForce.Length == 0 ? 0 : inForce.Min(p => p.At));
        }

        /// <summary>The history window of the process.</summary>
        internal void History(long bytes, DateTimeOffset? from, bool isLimited)
        {
            m._historyBytes.WithLabels(group).Set(bytes);
            m._historyFrom.WithLabels(group).Set(from?.ToUnixTimeSeconds() ?? 0);
            m._historyLimited.WithLabels(group).Set(isLimited ? 1 : 0);
        }

        /// <summary>Pages of the snapshot that the volume is made from: copied, and in all.</summary>
        public void Hydrating(ulong pages, ulong of)
        {
            m._hydratedPages.WithLabels(group).Set(pages);
            m._pagesToHydrate.WithLabels(group).Set(of);
        }

        /// <summary>The group's archive: end of its log, newest end of a transaction (<c>TimestampTz</c>), lag, and whether this copy writes it.</summary>
        internal void Archive(ulong end, long time, long lagMs, bool isWriter)
        {
            m._archivedLsn.WithLabels(group).Set(end);
            m._archivedTime.WithLabels(group).Set(time == 0 ? 0 : Wal.TransactionTime.ToMoment(time).ToUnixTimeMilliseconds() / 1000.0);
            m._archiveLag.WithLabels(group).Set(lagMs / 1000.0);
            m._archiveWriter.WithLabels(group).Set(isWriter ? 1 : 0);
        }

        internal void Restorable(bool isRestorable, Redoubt.Archive.RestoreWindow? window, bool isConfirmed)
        {
            static double Seconds(long? time) => time is null or 0 ? 0 : Wal.TransactionTime.ToMoment(time.Value).ToUnixTimeMilliseconds() / 1000.0;
            m._restorable.WithLabels(group).Set(isRestorable ? 1 : 0);
            m._baseConfirmed.WithLabels(group).Set(isConfirmed ? 1 : 0);
            m._restorableLsn.WithLabels(group, "from").Set(window?.From ?? 0);
            m._restorableLsn.WithLabels(group, "to").Set(window?.To ?? 0);
            m._restorableTime.WithLabels(group, "from").Set(Seconds(window?.FromTime));
            m._restorableTime.WithLabels(group, "to").Set(Seconds(window?.ToTime));
            m._archiveLosses.WithLabels(group).Publish();
        }

        internal void ArchiveLoss() => m._archiveLosses.WithLabels(group).Inc();

        public void Archived(long bytes) => m._archivedBytes.WithLabels(group).Inc(bytes);

        /// <summary>Seconds that a restore would take; null: this copy does not know.</summary>
        public void RestoreEstimate(double? seconds)
        {
            if (seconds is { } known)
            {
                m._restoreEstimate.WithLabels(group).Set(known);
            }
            else
            {
                m._restoreEstimate.RemoveLabelled(group);
            }
        }

        public void ScrubbedLog(long bytes) => _scrubbedLog.Inc(bytes);

        public void ScrubbedRows(long bytes) => _scrubbedRows.Inc(bytes);

        public void Store(long bytes, bool repairing)
        {
            _pageStoreBytes.Set(bytes);
            _repairing.Set(repairing ? 1 : 0);
        }

        public void Positions(ulong epoch, ulong scl, ulong applied, ulong vdl, long logBytes)
        {
            _epoch.Set(epoch);
            _scl.Set(scl);
            _appliedLsn.Set(applied);
            _vdl.Set(vdl);
            ulong target = Math.Min(scl, vdl);
            _lag.Set(target > applied ? target - applied : 0);
            _logBytes.Set(logBytes);
        }
    }
}
