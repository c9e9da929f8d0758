using System.Reflection;
using Prometheus;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;

namespace Redoubt.Streaming.Status;

/// <summary>All metrics of a change stream.</summary>
public sealed class StreamMetrics
{
    private static readonly string[] States = ConstantsOf(typeof(StreamStates).GetFields());
    private static readonly string[] Reasons =
        [.. ConstantsOf(typeof(StreamReasons).GetFields()).Where(reason => !new StreamException(reason, "").IsTransient)];

    private readonly Gauge _state;
    private readonly Gauge _stopped;
    private readonly Gauge _heldTables;
    private readonly Gauge _lagBytes;
    private readonly Gauge _lagSeconds;
    private readonly Gauge _slotUsed;
    private readonly Gauge _snapshotRemaining;

    public StreamMetrics()
    {
        var factory = Metrics.WithCustomRegistry(Registry);
        var whenKnown = new GaugeConfiguration { SuppressInitialValue = true };
        factory.CreateGauge("redoubt_stream_build_info", "Always 1; the label is Redoubt's version.", "version")
            .WithLabels(ProductVersion.Current).Set(1);
        _state = factory.CreateGauge("redoubt_stream_state", "1 for the stream's current state, 0 for the others.", "state");
        _stopped = factory.CreateGauge(
            "redoubt_stream_stopped", "1 for the reason why the stream has stopped, 0 for the others.", "reason");
        _heldTables = factory.CreateGauge("redoubt_stream_held_tables", "Tables whose snapshot waits for a repair.", whenKnown);
        _lagBytes = factory.CreateGauge("redoubt_stream_lag_bytes", "WAL between the stream's position and the end of the WAL.", whenKnown);
        _lagSeconds = factory.CreateGauge(
            "redoubt_stream_lag_seconds", "Age of the oldest commit that is not in the destination; 0 when there is none.", whenKnown);
        _slotUsed = factory.CreateGauge(
            "redoubt_stream_slot_used_ratio", "WAL that the slot holds, as a share of what it may hold before it is lost.", whenKnown);
        _snapshotRemaining = factory.CreateGauge(
            "redoubt_stream_snapshot_remaining_ratio", "Share of the current snapshot's blocks that is not sent yet; 0 without one.");
        Events = factory.CreateCounter("redoubt_stream_events_total", "Events committed to the destination, tombstones included.");
        EventBytes = factory.CreateCounter("redoubt_stream_event_bytes_total", "Bytes of the keys and values of those events.");
        CommitSeconds = factory.CreateHistogram(
            "redoubt_stream_commit_seconds",
            "Time that the destination takes to commit a batch of events.",
            new HistogramConfiguration { Buckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10] });
    }

    /// <summary>A registry with only these metrics, without the library's default ones.</summary>
    public CollectorRegistry Registry { get; } = Metrics.NewCustomRegistry();

    internal Counter Events { get; }

    internal Counter EventBytes { get; }

    internal Histogram CommitSeconds { get; }

    internal void Show(ChangeStreamReport report, double snapshotRemaining, int? heldTables)
    {
        foreach (string state in States)
        {
            _state.WithLabels(state).Set(state == report.State ? 1 : 0);
        }

        foreach (string reason in Reasons)
        {
            _stopped.WithLabels(reason).Set(reason == report.Reason ? 1 : 0);
        }

        Show(_heldTables, heldTables);
        Show(_lagBytes, report.LagBytes);
        Show(_lagSeconds, report.LagSeconds);
        Show(_slotUsed, report.SlotUsed);
        _snapshotRemaining.Set(snapshotRemaining);
    }

    private static void Show(Gauge gauge, double? value)
    {
        if (value is { } known)
        {
            gauge.Set(known);
        }
        else
        {
            gauge.Unpublish();
        }
    }

    private static string[] ConstantsOf(FieldInfo[] fields) =>
        [.. fields.Where(field => field.IsLiteral).Select(field => (string)field.GetRawConstantValue()!)];
}
