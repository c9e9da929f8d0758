using Prometheus;
using Redoubt.Control.Values;

namespace Redoubt.Gateway;

/// <summary>All metrics of the gateway.</summary>
public sealed class GatewayMetrics
{
    public GatewayMetrics()
    {
        var factory = Metrics.WithCustomRegistry(Registry);
        var seconds = new HistogramConfiguration { Buckets = [0.01, 0.05, 0.1, 0.2, 0.3, 0.5, 1, 2.5, 5, 10, 30, 60] };
        factory.CreateGauge("redoubt_gateway_build_info", "Always 1; the label is Redoubt's version.", "version")
            .WithLabels(ProductVersion.Current).Set(1);
        Sessions = factory.CreateGauge("redoubt_gateway_sessions", "Clients that have logged in.");
        Waiting = factory.CreateGauge("redoubt_gateway_waiting_clients", "Clients waiting for a ready primary.");
        Links = factory.CreateGauge("redoubt_gateway_links", "Agents of the cluster itself that are linked to this gateway.");
        BranchLinks = factory.CreateGauge("redoubt_gateway_branch_links", "Agents of branches that are linked to this gateway.");
        Branches = factory.CreateGauge("redoubt_gateway_branches", "Branches that clients can select at this gateway.");
        Logins = factory.CreateCounter(
            "redoubt_gateway_logins_total",
            "Logins by result: ok, denied, unavailable, too_many, invalid, error, timeout or abandoned.",
            "result");
        Cancels = factory.CreateCounter(
            "redoubt_gateway_cancel_requests_total", "Cancel requests by result: matched, forwarded or unknown.", "result");
        Moves = factory.CreateCounter(
            "redoubt_gateway_moves_total", "Moves of sessions to another backend by result: moved, ended or refused.", "result");
        Saves = factory.CreateCounter("redoubt_gateway_saves_total", "Times that the state of an idle session was read.");
        Wakes = factory.CreateCounter("redoubt_gateway_wakes_total", "Times that a client of this gateway woke a sleeping database.");
        WakeSeconds = factory.CreateHistogram(
            "redoubt_gateway_wake_duration_seconds", "Time from a wake request to a ready primary.", seconds);
        HeldSeconds = factory.CreateHistogram(
            "redoubt_gateway_held_duration_seconds", "Time that a login or a statement waited for a ready primary.", seconds);
        CertificateExpiry = factory.CreateGauge(
            "redoubt_gateway_certificate_expires_timestamp_seconds",
            "Expiry of the certificate for clients (server) and for agents (link), in Unix time.",
            "certificate");
        PoolBackends = factory.CreateGauge("redoubt_gateway_pool_backends", "Shared backends of pools by state: busy or idle.", "state");
        PoolPinned = factory.CreateGauge("redoubt_gateway_pool_pinned_sessions", "Sessions that share no backend although pooling is on.");
        PoolWaiting = factory.CreateGauge("redoubt_gateway_pool_waiting_clients", "Clients waiting for a backend of a pool.");
        PoolLongestWait = factory.CreateGauge("redoubt_gateway_pool_longest_wait_seconds", "How long the first of them has waited.");
        PoolWaitSeconds = factory.CreateCounter(
            "redoubt_gateway_pool_wait_seconds_total", "Time that clients waited until they got a backend of a pool.");
        PoolRejections = factory.CreateCounter(
            "redoubt_gateway_pool_rejections_total", "Requests that got no backend of a pool by reason: full or timeout.", "reason");
        Handovers = factory.CreateCounter("redoubt_gateway_pool_handovers_total", "Times that a backend was given a session's state.");
        FailedHandovers = factory.CreateCounter(
            "redoubt_gateway_pool_failed_handovers_total", "Handovers that the backend ended instead of confirming.");
        var reads = factory.CreateCounter(
            "redoubt_gateway_reads_total", "Queries while reads are routed, by who answered them: replica or primary.", "server");
        ReadsOnReplicas = reads.WithLabels("replica");
        ReadsOnPrimary = reads.WithLabels("primary");
        ReadFallbacks = factory.CreateCounter(
            "redoubt_gateway_read_fallbacks_total",
            "Queries that the primary answered by reason: transaction, mode, mixed, pinned, unflushed, unsuitable, large, error, behind, "
            + "floor, busy, unavailable or lost.",
            "reason");
        ReadMoves = factory.CreateCounter(
            "redoubt_gateway_read_moves_total", "Open transactions that left a replica by result: moved or failed.", "result");
        ReadReplicas = factory.CreateGauge("redoubt_gateway_read_replicas", "Replicas that take reads from this gateway.");
        FloorSeconds = factory.CreateHistogram(
            "redoubt_gateway_read_floor_duration_seconds",
            "Time that the primary took to say how far a replica must have replayed.",
            new HistogramConfiguration { Buckets = [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2] });
    }

    public CollectorRegistry Registry { get; } = Metrics.NewCustomRegistry();

    internal Gauge Sessions { get; }

    internal Gauge Waiting { get; }

    internal Gauge Links { get; }

    internal Gauge BranchLinks { get; }

    internal Gauge Branches { get; }

    internal Counter Logins { get; }

    internal Counter Cancels { get; }

    internal Counter Moves { get; }

    internal Counter Saves { get; }

    internal Counter Wakes { get; }

    internal Histogram WakeSeconds { get; }

    internal Histogram HeldSeconds { get; }

    internal Gauge CertificateExpiry { get; }

    internal Gauge PoolBackends { get; }

    internal Gauge PoolPinned { get; }

    internal Gauge PoolWaiting { get; }

    internal Gauge PoolLongestWait { get; }

    internal Counter PoolWaitSeconds { get; }

    internal Counter PoolRejections { get; }

    internal Counter Handovers { get; }

    internal Counter FailedHandovers { get; }

    internal Counter.Child ReadsOnReplicas { get; }

    internal Counter.Child ReadsOnPrimary { get; }

    internal Counter ReadFallbacks { get; }

    internal Counter ReadMoves { get; }

    internal Gauge ReadReplicas { get; }

    internal Histogram FloorSeconds { get; }
}
