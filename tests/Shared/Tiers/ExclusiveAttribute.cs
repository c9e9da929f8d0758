using Xunit.v3;

namespace Redoubt.Shared;

/// <summary>Marks a test that asserts a short time: <c>./redoubt test</c> runs it after all others, with nothing beside it.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class ExclusiveAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("exclusive", "true")];
}
