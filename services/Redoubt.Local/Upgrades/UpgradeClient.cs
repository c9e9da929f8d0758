using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Local.Upgrades;

/// <summary>Sends a command's requests about a major upgrade to the supervisor.</summary>
internal static class UpgradeClient
{
    /// <summary>Starts an upgrade or a rehearsal, and follows it to its end. Cancelling abandons it if that is still possible.</summary>
    /// <exception cref="CliException">The cluster does not run, or the supervisor refuses or ends.</exception>
    public static async Task<UpgradeResult> RunAsync(
        ClusterPaths paths, UpgradeRequest request, Action<string> progress, CancellationToken cancellation)
    {
        for (int seen = 0; ; request = new UpgradeRequest(UpgradeVerb.Follow) { Seen = seen })
        {
            UpgradeAnswer answer;
            try
            {
                answer = await AskAsync(paths, request, cancellation);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                cancellation = CancellationToken.None;
                answer = await AskAsync(paths, new UpgradeRequest(UpgradeVerb.Cancel) { Seen = seen }, cancellation);
            }

            answer.Lines.ToList().ForEach(progress);
            seen += answer.Lines.Count;
            if (answer.Result is { } result)
            {
                return result;
            }
        }
    }

    public static async Task<UpgradeAnswer> AskAsync(ClusterPaths paths, UpgradeRequest request, CancellationToken cancellation)
    {
        if (await ControlClient.TryAskAsync(paths, new ControlRequest.OnUpgrade(request), cancellation) is { } answer)
        {
            return answer.Upgrade!;
        }

        var spec = ClusterSpec.Load(paths.Spec)!;
        throw new CliException(
            $"The supervisor has ended, and {spec.Name} has PostgreSQL {spec.Postgres}",
            $"start it with ./redoubt up {paths.Options(spec.Name)}");
    }
}
