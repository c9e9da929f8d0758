namespace Redoubt.Shared;

/// <summary>Leaves a test to <c>./redoubt test --full</c>.</summary>
internal sealed class FullAttribute : TierAttribute
{
    public override bool IsIncluded => !Tier.IsQuick;
}
