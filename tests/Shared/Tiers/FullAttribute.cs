using Xunit.v3;

namespace Redoubt.Shared;

/// <summary>Leaves a test to <c>./redoubt test --full</c>.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class FullAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "full")];
}
