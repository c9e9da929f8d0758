using Redoubt.Compute.Cache;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Warming;

namespace Redoubt.Compute.Primary;

/// <summary>The disk cache, and what reads pages through it.</summary>
internal sealed record LocalPages(LocalCache Cache, Warmer Warmer, CatalogNames Names);
