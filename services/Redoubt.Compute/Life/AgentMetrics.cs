using System.Diagnostics;
using Prometheus;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Sleep;
using Redoubt.Compute.Warming;
using Redoubt.Control.Status;
using Redoubt.Control.Values;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Life;

/// <summary>All metrics of the agent.</summary>
public sealed class AgentMetrics
{
    private readonly Gauge _epoch;
    private readonly Gauge _vdl;
    private readonly Gauge _kept;
    private readonly Gauge _ready;
    private readonly Gauge _connected;
    private readonly Gauge _lag;
    private readonly Gauge _replicaLag;
    private readonly Gauge _replicaLagBytes;
    private readonly Counter _replicaSkipped;
    private readonly Gauge _followLag;
    private readonly Gauge _peerProblem;
    private readonly Gauge _sent;
    private readonly Gauge _waiting;
    private readonly Gauge _waitingSeconds;
    private readonly Gauge _overlap;
    private readonly Gauge _notKept;
    private readonly Gauge _diskSize;
    private readonly Gauge _diskFree;
    private readonly string _dataDir;
    private readonly Gauge _reads;
    private readonly Gauge _evicted;
    private readonly Gauge _dropped;
    private readonly Gauge _damaged;
    private readonly Gauge _lost;
    private readonly Gauge _cacheUsed;
    private readonly Gauge _spilled;
    private readonly Gauge _cacheLimit;
    private readonly Gauge _collationMismatches;
    private readonly Gauge _queryFailed;

    /// <param name="status">What the agent is doing.</param>
    /// <param name="dataDir">Where the cache of relation files is.</param>
    public AgentMetrics(AgentStatus status, string dataDir)
    {
        _dataDir = dataDir;
        var factory = Prometheus.Metrics.WithCustomRegistry(Registry);
        factory.CreateGauge("redoubt_compute_build_info", "Always 1; the label is Redoubt's version.", "version")
            .WithLabels(ProductVersion.Current).Set(1);
        var postgres = new PostgresMetrics(factory);
        Commit = new CommitTimings(factory);
        Pages = new PageMetrics(factory);
        Warming = new WarmingMetrics(factory);
        Sleep = new SleepMetrics(factory);
        Lives = factory.CreateCounter("redoubt_postgres_starts_total", "PostgreSQL starts by this agent.");
        _epoch = factory.CreateGauge("redoubt_epoch", "Epoch of this writer.");
        _vdl = factory.CreateGauge("redoubt_vdl_bytes", "Volume durable LSN, as a byte position.");
        _kept = factory.CreateGauge("redoubt_log_window_bytes", "WAL held in memory until all segments have acknowledged it.");
        _ready = factory.CreateGauge("redoubt_ready", "1 when PostgreSQL accepts connections and commits can reach a write quorum.");
        _replicaLag = factory.CreateGauge("redoubt_replica_lag_seconds", "Age of the oldest commit that this replica has not replayed. 0 on a primary.");
        _replicaLagBytes = factory.CreateGauge("redoubt_replica_lag_bytes", "Durable WAL that this replica has not replayed. 0 on a primary.");
        _replicaSkipped = factory.CreateCounter(
            "redoubt_replica_skipped_records_total", "WAL records that this replica did not apply to a page because the page was not cached.");
        _followLag = factory.CreateGauge("redoubt_follow_lag_seconds", "Lag of a standby cluster behind the archive that it follows. 0 in other clusters.");
        _peerProblem = factory.CreateGauge("redoubt_peer_problem", "1 while the cluster has diverged from its peer, or cannot exchange notes with it.");
        _sent = factory.CreateGauge("redoubt_log_bytes_sent", "Bytes of WAL sent to storage, summed over all copies.");
        _waiting = factory.CreateGauge("redoubt_commits_waiting", "Commits waiting for a write quorum.");
        _waitingSeconds = factory.CreateGauge("redoubt_quorum_wait_seconds", "How long the oldest WAL has been waiting for a write quorum.");
        _overlap = factory.CreateGauge("redoubt_commit_overlap", "1 while a round to the write quorum is long enough for commits to overlap theirs.");
        _notKept = factory.CreateGauge("redoubt_pages_not_kept", "Pages fetched from storage that could not be cached, since PostgreSQL started.");
        _reads = factory.CreateGauge("redoubt_cache_reads", "Pages read from relation files, cached or not, since PostgreSQL started.");
        _evicted = factory.CreateGauge("redoubt_cache_evicted", "Pages evicted from the disk cache since PostgreSQL started.");
        _dropped = factory.CreateGauge("redoubt_cache_dropped", "Written pages that the disk cache did not keep, since PostgreSQL started.");
        _damaged = factory.CreateGauge("redoubt_cache_damaged", "Cached pages that failed their checksum and were fetched again, since PostgreSQL started.");
        _lost = factory.CreateGauge("redoubt_cache_failed_reads", "Reads that failed on a damaged page that only the disk cache had, since PostgreSQL started.");
        _cacheUsed = factory.CreateGauge("redoubt_cache_disk_used_bytes", "Disk space used by the compute: cached pages, WAL, temporary and other files.");
        _spilled = factory.CreateGauge("redoubt_cache_spilled_bytes", "Temporary file data spilled to storage.");
        _cacheLimit = factory.CreateGauge("redoubt_cache_disk_size_bytes", "Disk space that the compute may use.");
        _connected = factory.CreateGauge("redoubt_segment_connected", "1 while the WAL stream to the segment is connected.", "segment", "group");
        _lag = factory.CreateGauge("redoubt_segment_lag_bytes", "WAL between the segment complete LSN and the volume durable LSN.", "segment", "group");
        _diskSize = factory.CreateGauge("redoubt_cache_disk_bytes", "Size of the file system that holds the disk cache.");
        _diskFree = factory.CreateGauge("redoubt_cache_disk_free_bytes", "Free space on the file system that holds the disk cache.");
        _collationMismatches = factory.CreateGauge(
            "redoubt_collation_mismatch_databases", "Databases in which a collation's version has changed, so that indexes need a rebuild. 0 on a replica.");
        _queryFailed = factory.CreateGauge(
            "redoubt_custom_query_failed", "1 while a custom query fails or is refused. For a whole file, the label is KIND/NAME/KEY.", "query");
        Registry.AddBeforeCollectCallback(() => CollectQueryOutcomes(status));
        Registry.AddBeforeCollectCallback(() => Collect(status));
        Registry.AddBeforeCollectCallback(cancel => postgres.CollectAsync(status.Login, cancel));
    }

    /// <summary>Every look at the metrics is one at the certificate's files too.</summary>
    public void Certificate(TlsIdentity identity)
    {
        var expires = Prometheus.Metrics.WithCustomRegistry(Registry)
            .CreateGauge("redoubt_tls_certificate_expires_timestamp_seconds", "Expiry of this process's mutual TLS certificate (Unix time).");
        Registry.AddBeforeCollectCallback(() => expires.Set(identity.Current.NotAfter.ToUnixTimeSeconds()));
    }

    /// <summary>All of them and nothing else: what the runtime counts is not in it.</summary>
    public CollectorRegistry Registry { get; } = Prometheus.Metrics.NewCustomRegistry();

    public CommitTimings Commit { get; }

    public PageMetrics Pages { get; }

    public WarmingMetrics Warming { get; }

    public SleepMetrics Sleep { get; }

    public Counter Lives { get; }

    private void CollectQueryOutcomes(AgentStatus status)
    {
        var outcomes = status.CustomMetrics.Outcomes.ToDictionary();
        foreach (string[] labels in _queryFailed.GetAllLabelValues().Where(labels => !outcomes.ContainsKey(labels[0])).ToList())
        {
            _queryFailed.RemoveLabelled(labels);
        }

        foreach (var (query, hasFailed) in outcomes)
        {
            _queryFailed.WithLabels(query).Set(hasFailed ? 1 : 0);
        }
    }

    private void Collect(AgentStatus status)
    {
        var writer = status.Writer;
        if (Directory.Exists(_dataDir))
        {
            var (free, size, _) = NativeFile.Room(_dataDir);
            _diskFree.Set(free);
            _diskSize.Set(size);
        }

        _epoch.Set(status.Epoch);
        _collationMismatches.Set(status.CollationMismatches?.Count ?? 0);
        _replicaLag.Set((status.Replica?.LagMs ?? 0) / 1000);
        _followLag.Set((status.Follow?.LagMs ?? 0) / 1000.0);
        _peerProblem.Set(status.Peer() is { Problem: not null } or { Role: Control.Peers.PeerRoles.Diverged } ? 1 : 0);
        _replicaSkipped.Inc(status.Replica?.TakeSkipped() ?? 0);
        _replicaLagBytes.Set(status.Replica?.LagBytes ?? 0);
        _ready.Set(status.State == ProcessStates.Ready && writer?.HasWriteQuorum == true ? 1 : 0);
        var waiting = status.Gate?.Waiting ?? default;
        _waiting.Set(waiting.Commits);
        _overlap.Set(writer?.Overlaps == true ? 1 : 0);
        _notKept.Set(status.LogPage?.NotKept ?? 0);
        if (status.Cache is { } cache)
        {
            _reads.Set(cache.Reads);
            _evicted.Set(cache.Evicted);
            _cacheUsed.Set(cache.Disk.Used);
            _spilled.Set(cache.Spilled);
            _cacheLimit.Set(cache.Disk.Size);
            if (cache.Counts is var (dropped, damaged, lost))
            {
                _dropped.Set(dropped);
                _damaged.Set(damaged);
                _lost.Set(lost);
            }
        }

        _waitingSeconds.Set(waiting.Since == 0 ? 0 : Stopwatch.GetElapsedTime(waiting.Since).TotalSeconds);
        _sent.Set(status.EarlierLogBytes + (writer?.Streams.Sum(g => g.Sum(s => s.BytesSent)) ?? 0));
        bool isSleeping = status.Sleep.Shown(status.State) == ProcessStates.Sleeping;
        Sleep.Sleeping.Set(isSleeping ? 1 : 0);
        if (isSleeping)
        {
            _kept.Set(0);
            _vdl.IncTo(status.Sleep.Vdl);
            foreach (string[] labels in _connected.GetAllLabelValues().ToList())
            {
                _connected.RemoveLabelled(labels);
                _lag.RemoveLabelled(labels);
            }
        }

        if (writer is null || isSleeping)
        {
            return;
        }

        _vdl.Set(writer.Vdl);
        _kept.Set(writer.KeptBytes);
        foreach (var stream in writer.Streams.SelectMany(g => g))
        {
            string group = stream.Segment.Group.ToString(System.Globalization.CultureInfo.InvariantCulture);
            ulong durable = writer.Durable(stream.Segment.Group).GroupEnd;
            ulong scl = writer.Scl(stream.Segment.Group, stream.Segment.Copy);
            _connected.WithLabels(stream.Segment.Name, group).Set(stream.IsConnected ? 1 : 0);
            _lag.WithLabels(stream.Segment.Name, group).Set(scl < durable ? durable - scl : 0);
        }
    }
}
