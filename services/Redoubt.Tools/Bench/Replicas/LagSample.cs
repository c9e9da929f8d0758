namespace Redoubt.Tools.Bench.Replicas;

/// <summary>One commit on its way to a replica.</summary>
/// <param name="AtSeconds">When it was acknowledged, since the first one was.</param>
/// <param name="ReceivedMs">From then until the replica had its WAL.</param>
/// <param name="ReplayedMs">From then until the replica had replayed it.</param>
internal readonly record struct LagSample(double AtSeconds, double ReceivedMs, double ReplayedMs);
