namespace Redoubt.Streaming.Tests.Sinks;

/// <summary>How a call fails. Its client is then as dead as a killed process, and its transaction stays open.</summary>
internal enum ModelFault
{
    None,

    /// <summary>It has no effect.</summary>
    Before,

    /// <summary>It takes effect, and the answer is lost.</summary>
    After,
}
