using Redoubt.Protocol.V1;

namespace Redoubt.Orchestration.Pools;

/// <summary>A node of a pool that may get copies: it answers, and is not being drained.</summary>
internal sealed record PoolMember(string Name, string Zone, NodeStatus Status);
