using System.Text.RegularExpressions;
using Redoubt.Control.Environments;
using Redoubt.Control.Restores;
using Redoubt.Processes;

namespace Redoubt.Storage.Archiving;

/// <summary>What a storage process is told of its volume for the archive's <see cref="Archive.Lineage.VolumeRecord"/>.</summary>
/// <param name="Cluster">Name of the cluster; null: it is not known.</param>
/// <param name="Fork">Null: the restore file says it, or no in-place restore has made the volume.</param>
public sealed partial record ArchiveIdentity(string? Cluster, VolumeFork? Fork)
{
    /// <summary>Of a branch: when it was created or reset.</summary>
    public DateTimeOffset? Began { get; init; }

    /// <summary>Of a branch that was reset: its volume until then.</summary>
    public string? Replaces { get; init; }

    /// <summary>Reads it. Pods have neither variable, which would change their hashes: their host names begin with the cluster's.</summary>
    /// <exception cref="ConfigurationException"><c>REDOUBT_FORK</c> cannot be read.</exception>
    internal static ArchiveIdentity Read(Settings settings, IEnumerable<Uri> segments) => new(
        settings.Optional(Variables.Cluster)
            ?? segments.Select(segment => PodHost().Match(segment.Host)).FirstOrDefault(match => match.Success)?.Groups[1].Value,
        settings.Optional(Variables.Fork) is not { } json ? null
            : VolumeFork.TryParse(json) ?? throw new ConfigurationException($"{Variables.Fork} must be JSON with a parent and an lsn."));

    [GeneratedRegex(@"^([^.]+)-storage(-v\d+)?-\d+(\.|$)")]
    private static partial Regex PodHost();
}
