using System.Diagnostics;
using Redoubt.Protocol.Tracing;

namespace Redoubt.Storage;

/// <summary>Traces of the append, apply and page paths; free while nobody listens.</summary>
internal static class StorageTracing
{
    public const string Name = "Redoubt.Storage";

    public static readonly ActivitySource Source = new(Name);

    /// <summary>Chooses no commit unless the process has an exporter. It is set once, before the first append.</summary>
    public static CommitSampler Commits { get; set; }
}
