using Xunit.v3;

namespace Redoubt.Shared;

/// <summary>Puts a test of a suite that starts whole clusters into the quick tier; unmarked, such a test is in the full tier.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class QuickAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "quick")];
}
