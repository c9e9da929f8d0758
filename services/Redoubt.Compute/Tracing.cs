using System.Diagnostics;
using Redoubt.Protocol.Tracing;

namespace Redoubt.Compute;

/// <summary>The agent's traces: a span for each sampled commit and page request, when somebody listens.</summary>
public static class Tracing
{
    public const string SourceName = "Redoubt.Compute";

    public static readonly ActivitySource Source = new(SourceName);

    /// <summary>Chooses no commit unless the process has an exporter. It is set once, before the first writer.</summary>
    internal static CommitSampler Commits { get; set; }
}
