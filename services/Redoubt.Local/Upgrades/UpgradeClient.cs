using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Local.Upgrades;

/// <summary>How commands have the supervisor upgrade a cluster.</summary>
internal static class UpgradeClient
{
    /// <summary>Starts an upgrade or a rehearsal, and follows it to its end. A cancellation abandons it while it can.</summary>
    /// <exception cref="CliException">The cluster does not run, or the supervisor refuses or ends.</exception>
    public static async Task<UpgradeResult> RunAsync(
        ClusterPaths paths, UpgradeRequest request, Action<string> say, CancellationToken cancellation)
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

            answer.Lines.ToList().ForEach(say);
            seen += answer.Lines.Count;
            if (answer.Result is { } result)
            {
                return result;
            }
        }
    }

    /// <exception cref="CliException">The cluster does not run, or the supervisor refuses or ends.</exception>
    public static async Task<UpgradeAnswer> AskAsync(ClusterPaths paths, UpgradeRequest request, CancellationToken cancellation)
    {
        try
        {
            // An earlier release takes an unknown command for a drill, and looks at its target first.
            var asked = new ControlRequest("upgrade", "zone-a", Upgrade: request);
            if (await ControlClient.TryAskAsync(paths, asked, cancellation) is { } answer)
            {
                return answer.Upgrade!;
            }
        }
        catch (CliException e) when (e.Message == "There is no drill 'upgrade'.")
        {
            string name = ClusterSpec.Load(paths.Spec)!.Name, options = paths.Options(name);
            throw new CliException(
                $"{name} was started by a release without major upgrades; run ./redoubt down {options}, then ./redoubt up {options}");
        }

        var spec = ClusterSpec.Load(paths.Spec)!;
        throw new CliException($"The supervisor has ended, and {spec.Name} has PostgreSQL {spec.Postgres}; "
            + $"start it with ./redoubt up {paths.Options(spec.Name)}");
    }
}
