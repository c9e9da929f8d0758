using Redoubt.Control.Resources;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>An order to a pool node about one copy.</summary>
/// <param name="Claim">The claim that the copy must match; null: delete the copy.</param>
/// <param name="ReplacedBy">Its cluster's present volume, if that is a later one.</param>
internal sealed record NodeOrder(PoolNode Node, TenantId Id, PoolClaim? Claim = null, long QuotaBytes = 0, string ReplacedBy = "");
