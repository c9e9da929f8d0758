namespace Redoubt.Shared;

/// <summary>Puts a test into the quick tier, although its class or its assembly is in another one.</summary>
internal sealed class QuickAttribute : TierAttribute
{
    public override bool IsIncluded => true;
}
