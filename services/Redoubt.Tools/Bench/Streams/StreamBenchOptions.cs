namespace Redoubt.Tools.Bench.Streams;

/// <summary>What <c>bench stream</c> takes beside the options of every benchmark.</summary>
/// <param name="Part">One of <see cref="StreamBench.Parts"/>; null: all.</param>
/// <param name="Rows">Rows of the snapshot and of the backlog of large transactions.</param>
/// <param name="Rate">Commits a second in the part <c>latency</c>.</param>
/// <param name="Rounds">Turns of each cluster in the part <c>cost</c>.</param>
internal sealed record StreamBenchOptions(string? Part, int Rows, int Rate, int Rounds);
