using k8s.Models;

namespace Redoubt.Operator.Planning;

/// <summary>Evaluates label selectors as the API server does.</summary>
internal static class LabelSelectors
{
    /// <summary>An empty selector matches every object. An unknown operator matches none.</summary>
    public static bool Matches(this V1LabelSelector selector, V1ObjectMeta target) =>
        (selector.MatchLabels?.All(wanted => target.Label(wanted.Key) == wanted.Value) ?? true)
        && (selector.MatchExpressions?.All(expression => Holds(expression, target.Label(expression.Key))) ?? true);

    private static bool Holds(V1LabelSelectorRequirement expression, string? value)
    {
        bool isListed = value is not null && expression.Values?.Contains(value) == true;
        return expression.OperatorProperty switch
        {
            "In" => isListed,
            "NotIn" => !isListed,
            "Exists" => value is not null,
            "DoesNotExist" => value is null,
            _ => false,
        };
    }
}
