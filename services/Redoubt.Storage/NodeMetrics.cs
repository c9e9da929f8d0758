using Prometheus;
using Redoubt.Control.Values;
using Redoubt.Storage.Disks;

namespace Redoubt.Storage;

/// <summary>The Prometheus metrics of a node's disk and ports.</summary>
public sealed class NodeMetrics
{
    private readonly Gauge _diskTotal;
    private readonly Gauge _diskFree;
    private readonly Gauge _diskState;
    private readonly Counter _refused;
    private readonly Gauge _connections;

    public NodeMetrics()
    {
        var factory = Metrics.WithCustomRegistry(Registry);
        factory.CreateGauge("redoubt_storage_build_info", "Always 1; the label is Redoubt's version.", "version")
            .WithLabels(ProductVersion.Current).Set(1);
        _diskTotal = factory.CreateGauge("redoubt_storage_disk_bytes", "Size of the file system that holds the data directory.");
        _diskFree = factory.CreateGauge("redoubt_storage_disk_free_bytes", "Free space on the file system that holds the data directory.");
        _diskState = factory.CreateGauge(
            "redoubt_storage_disk_state",
            "Free space state: 0 ample, 1 low, 2 critically low (tight: tables cannot grow), 3 full (commits wait).");
        _refused = factory.CreateCounter(
            "redoubt_storage_connections_refused_total",
            "Connections closed before they were served.", "reason");
        _connections = factory.CreateGauge("redoubt_storage_connections", "Open authenticated connections.");
    }

    public CollectorRegistry Registry { get; } = Metrics.NewCustomRegistry();

    public void Refused(string reason) => _refused.WithLabels(reason).Inc();

    public double RefusedFor(string reason) => _refused.WithLabels(reason).Value;

    public void Connections(int count) => _connections.Set(count);

    internal void Disk(DiskRoom room)
    {
        _diskTotal.Set(room.Total);
        _diskFree.Set(room.Free);
        _diskState.Set((int)room.State);
    }
}
