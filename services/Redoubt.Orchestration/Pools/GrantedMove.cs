namespace Redoubt.Orchestration.Pools;

/// <summary>A move that may start, or is under way.</summary>
/// <param name="Move">For a move under way, only the volume, the source and the bytes count.</param>
internal sealed record GrantedMove(WantedMove Move, string To);
