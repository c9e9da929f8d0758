using Xunit.v3;

namespace Redoubt.Shared;

/// <summary>Leaves a test to <c>./redoubt test --soak</c>, which runs it alone.</summary>
internal sealed class SoakAttribute : TierAttribute, ITraitAttribute
{
    public override bool IsIncluded => Tier.IsSoak;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("exclusive", "true")];
}
