namespace Redoubt.Tools.Testing;

/// <summary>A test method, with all its cases.</summary>
/// <param name="Suite">Its suite.</param>
/// <param name="Class">The full name of its class.</param>
/// <param name="Method">Its own name.</param>
/// <param name="Tier">The first tier that runs it.</param>
/// <param name="IsExclusive">Whether it needs the machine for itself.</param>
internal sealed record TestMethod(TestSuite Suite, string Class, string Method, TestTier Tier, bool IsExclusive)
{
    /// <summary><c>Namespace.Class.Method</c>.</summary>
    public string Name => $"{Class}.{Method}";

    /// <summary>Whether a plain <c>./redoubt test</c> leaves it out.</summary>
    public bool IsSlow { get; init; }
}
