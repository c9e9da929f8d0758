namespace Redoubt.Tools.Bench.Costs;

/// <summary>What the clients of a workload have achieved together.</summary>
internal readonly record struct WorkloadRun(double Transactions, double Tps, double P99Ms);
