namespace Redoubt.Tools.Bench.Branches;

/// <summary>What <c>bench branch</c> takes beside the options of every benchmark.</summary>
/// <param name="Part">One of <see cref="BranchBench.Parts"/>; null: all.</param>
/// <param name="Rounds">Branches that are made in each way at each size; pairs of turns in the part <c>idle</c>.</param>
/// <param name="Branches">Idle branches beside the parent.</param>
internal sealed record BranchBenchOptions(string? Part, int Rounds, int Branches);
