using System.Globalization;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Inspect;

/// <summary>A row of <c>./redoubt list</c>.</summary>
/// <param name="Name">Its folder's name, which is what <c>--name</c> takes.</param>
/// <param name="State">The phase that <c>status</c> shows, or <c>Damaged</c>, or <c>Unresponsive</c>.</param>
/// <param name="Port">The gateway's port, or else the primary's. For a stopped cluster, the port that it will ask for.</param>
/// <param name="Bytes">Disk space in use; holes in files do not count.</param>
/// <param name="Message">Why it is not ready.</param>
internal sealed record ListedCluster(string Name, string State, int? Port, long? Bytes, string Dir, string? Message = null)
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How many branches it has; null: none.</summary>
    public int? Branches { get; init; }

    public static string Size(long bytes) => bytes >= 1 << 30
        ? string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 30):0.0} GiB")
        : string.Create(CultureInfo.InvariantCulture, $"{Math.Ceiling(bytes / (double)(1 << 20))} MiB");

    /// <summary>Reads one cluster's row. An error is reported in the row instead of being thrown.</summary>
    public static async Task<ListedCluster> ReadAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        var row = new ListedCluster(Path.GetFileName(paths.Folder), ClusterPhases.Stopped, null, null, paths.Folder);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            row = row with { Bytes = await SizeAsync(paths, cancellation) };
            timeout.CancelAfter(StatusTimeout);
            if (!File.Exists(paths.Spec) && InPlaceRecord.Unswitched(paths) is { } restore)
            {
                return row with { Message = restore.Describe(paths) };
            }

            var spec = ClusterSpec.Load(paths.Spec) ?? throw new CliException($"{paths.Spec} is not a file.");
            if (await ControlClient.TryStatusAsync(paths, timeout.Token) is { } status)
            {
                int? port = status.DefaultUri is { } uri ? new Uri(uri).Port : null;
                return row with { State = status.Phase, Port = port, Message = status.Message, Branches = status.Branches?.Count };
            }

            await StoredFormats.RequireKnownAsync(spec, paths, cancellation);
            int? branches = new BranchFolder(paths).Names().Count is > 0 and var count ? count : null;
            return row with { Port = (spec.Follows is null ? spec.GatewayPort : null) ?? spec.Port, Branches = branches };
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return row with { State = "Unresponsive", Message = $"its supervisor did not answer within {StatusTimeout.TotalSeconds:0} s" };
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            return row with { State = "Damaged", Message = e.Message };
        }
    }

    /// <remarks>A compute's files are sparse, and .NET reports only a file's length, not its allocated size.</remarks>
    private static Task<long?> SizeAsync(ClusterPaths paths, CancellationToken cancellation) =>
        DiskUsage.OfAsync([paths.Folder, .. TenantClaims.All(paths).Select(each => each.Claim.DataDir())], cancellation);
}
