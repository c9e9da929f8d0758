using Redoubt.Compute.Cache;
using Redoubt.Compute.Shipping;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>A data directory that PostgreSQL can start in, and whose pages are being served.</summary>
internal sealed record BootstrapResult(ControlState Control, RecordRouter Router, LogFacts Facts, StartingLog Log, LocalPages Pages)
{
    /// <summary>The unlogged relations whose init fork is empty.</summary>
    public required IReadOnlyCollection<RelFileLocator> Unlogged { get; init; }

    public required Access.AppliedFacts Applied { get; init; }

    /// <summary>Whether the run continues after a sleep, with the same directory and configuration.</summary>
    public required bool IsResumed { get; init; }
}
