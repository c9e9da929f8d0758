using Redoubt.Control.Resources;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>What a node is to be told about one copy.</summary>
/// <param name="Claim">What the copy shall be; null: deleted.</param>
/// <param name="ReplacedBy">Its cluster's present volume, if that is a later one.</param>
internal sealed record NodeOrder(PoolNode Node, TenantId Id, PoolClaim? Claim = null, long QuotaBytes = 0, string ReplacedBy = "");
