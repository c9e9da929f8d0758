using System.Reflection;
using Xunit.v3;

namespace Redoubt.Shared;

/// <summary>Leaves a test to <c>./redoubt test --soak</c>, which runs it alone. Other runners skip it unless REDOUBT_SOAK is set.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class SoakAttribute : BeforeAfterTestAttribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "soak"), new("exclusive", "true")];

    public override void Before(MethodInfo methodUnderTest, IXunitTest test) => Assert.SkipUnless(Tier.IsSoak, "a soak; run with --soak");
}
