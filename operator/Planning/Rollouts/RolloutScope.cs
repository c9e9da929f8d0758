namespace Redoubt.Operator.Planning.Rollouts;

/// <summary>Which pods may be replaced for being outdated although they serve.</summary>
internal enum RolloutScope
{
    Nothing,

    /// <summary>Storage pods and a pool's nodes. With several copies, clients do not notice that.</summary>
    Storage,

    Everything,
}
