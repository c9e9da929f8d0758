#pragma warning disable CA1716 // Operator is a keyword of Visual Basic only.
namespace Redoubt.Operator.Tests.Kube;
#pragma warning restore CA1716

/// <summary>Ways in which an API server is away.</summary>
public enum Outage
{
    /// <summary>Connections are cut at once.</summary>
    Gone,

    /// <summary>Connections stay open, and nothing comes through them.</summary>
    HalfOpen,
}
