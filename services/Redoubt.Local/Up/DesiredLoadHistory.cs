using Redoubt.Control.Load;
using Redoubt.Control.Values;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Up;

/// <summary>How long a local cluster keeps its load history: by the option, else the manifest, else as before.</summary>
internal static class DesiredLoadHistory
{
    /// <exception cref="CliException">The option's value is not possible. The manifest's was checked by its schema.</exception>
    public static ClusterSpec In(ClusterSpec spec, UpRequest request)
    {
        string? declared = request.Manifest?.Spec.Monitoring.LoadHistory;
        if (request.LoadHistory is null && declared is null && !(request.Manifest is not null && spec.LoadHistoryIsDeclared))
        {
            return spec;
        }

        try
        {
            return spec with
            {
                LoadHistory = LoadRetention.ToVariable(request.LoadHistory ?? declared),
                LoadHistoryIsDeclared = request.LoadHistory is null && declared is not null,
            };
        }
        catch (FormatException) when (request.LoadHistory is { } text)
        {
            // A duration's own advice would name lengths that are not possible here.
            throw CliException.Usage(
                $"--load-history {UserText.Quote(text)} is not possible", "write 1h to 7d, or off.");
        }
    }
}
