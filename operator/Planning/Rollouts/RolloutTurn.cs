namespace Redoubt.Operator.Planning.Rollouts;

/// <summary>Whether an operator upgrade may begin to roll a cluster or a pool, given the others that it rolls.</summary>
internal enum RolloutTurn
{
    /// <summary>The operator has no limit.</summary>
    NotNeeded,

    Waiting,

    /// <summary>Like <see cref="Waiting"/>, and a failed rollout keeps one of the turns.</summary>
    Blocked,

    Granted,
}
