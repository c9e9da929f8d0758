using Xunit.v3;

namespace Redoubt.Shared;

/// <summary>Leaves a test of the quick tier out of a plain <c>./redoubt test</c>. Every other run has it, CI too.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class SlowAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("slow", "true")];
}
