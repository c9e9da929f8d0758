using System.Text.RegularExpressions;
using Redoubt.Control.Environments;
using Redoubt.Control.Restores;
using Redoubt.Processes;

namespace Redoubt.Storage.Archiving;

/// <summary>The cluster name and origin of a volume, for the archive's <see cref="Archive.Lineage.VolumeRecord"/>.</summary>
/// <param name="Cluster">Name of the cluster; null: it is not known.</param>
/// <param name="Fork">Null: the restore file has it, or the volume does not come from an in-place restore.</param>
public sealed partial record ArchiveIdentity(string? Cluster, VolumeFork? Fork)
{
    /// <summary>For a branch: when it was created or reset.</summary>
    public DateTimeOffset? Began { get; init; }

    /// <summary>For a branch that was reset: the id of its previous volume.</summary>
    public string? Replaces { get; init; }

    /// <summary>Pods have neither variable, as adding one would change their hashes. Their host names give the cluster.</summary>
    /// <exception cref="ConfigurationException"><c>REDOUBT_FORK</c> cannot be read.</exception>
    internal static ArchiveIdentity Read(Settings settings, IEnumerable<Uri> segments) => new(
        settings.Optional(Variables.Cluster)
            ?? segments.Select(segment => PodHost().Match(segment.Host)).FirstOrDefault(match => match.Success)?.Groups[1].Value,
        settings.Optional(Variables.Fork) is { } json ? ParseFork(json) : null);

    private static VolumeFork ParseFork(string json) =>
        VolumeFork.TryParse(json) ?? throw new ConfigurationException($"{Variables.Fork} must be JSON with a parent and an lsn.");

    [GeneratedRegex(@"^([^.]+)-storage(-v\d+)?-\d+(\.|$)")]
    private static partial Regex PodHost();
}
