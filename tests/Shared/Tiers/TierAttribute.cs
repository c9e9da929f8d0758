namespace Redoubt.Shared;

/// <summary>Puts a method, a class or an assembly into a tier. The nearest attribute counts, and a test without any is quick.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
internal abstract class TierAttribute : Attribute
{
    /// <summary>Whether this run includes the tier.</summary>
    public abstract bool IsIncluded { get; }
}
