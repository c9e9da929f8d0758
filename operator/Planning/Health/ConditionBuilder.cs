using k8s.Models;

namespace Redoubt.Operator.Planning.Health;

/// <summary>Builds the conditions of one object. A condition whose status is unchanged keeps its transition time.</summary>
/// <param name="old">The conditions of its last status.</param>
/// <param name="now">UTC.</param>
internal sealed class ConditionBuilder(IList<V1Condition>? old, long? generation, DateTime now)
{
    public V1Condition Build(string type, bool? holds, string reason, string message)
    {
        string status = holds switch { true => "True", false => "False", null => "Unknown" };
        return new V1Condition
        {
            Type = type,
            Status = status,
            Reason = reason,
            Message = message,
            ObservedGeneration = generation,
            LastTransitionTime = old?.FirstOrDefault(c => c.Type == type && c.Status == status)?.LastTransitionTime ?? now,
        };
    }

    public V1Condition[] Build(Shortfall? shortfall) =>
        shortfall is null ? [] : [Build(shortfall.Type, true, shortfall.Reason, shortfall.Message)];
}
