namespace Redoubt.Tools.Testing;

/// <summary>A test method, with all its cases. An exclusive one needs the machine for itself.</summary>
internal sealed record TestMethod(TestSuite Suite, string Class, string Method, bool IsExclusive)
{
    /// <summary><c>Namespace.Class.Method</c>.</summary>
    public string Name => $"{Class}.{Method}";
}
