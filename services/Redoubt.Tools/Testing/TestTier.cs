namespace Redoubt.Tools.Testing;

/// <summary>How much a run covers. Each tier includes the ones before it. <c>tests/Shared/Tiers</c> assigns the tests.</summary>
internal enum TestTier
{
    Quick,
    Full,
    Soak,
}
