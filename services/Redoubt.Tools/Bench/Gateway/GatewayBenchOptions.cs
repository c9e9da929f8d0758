namespace Redoubt.Tools.Bench.Gateway;

/// <summary>What <c>bench gateway</c> takes beside the options of every benchmark.</summary>
/// <param name="Part">One of <see cref="GatewayBench.Parts"/>; null: all.</param>
/// <param name="Wakes">Of each kind. A new agent and a switchover are measured a quarter as often.</param>
/// <param name="Connections">Idle clients. Of those of a pool, a fifth are active.</param>
internal sealed record GatewayBenchOptions(string? Part, int Wakes, int Connections)
{
    /// <summary>How often a new agent and a switchover are measured.</summary>
    public int SlowRounds => Math.Max(1, Wakes / 4);
}
