using Redoubt.Local.Clusters;
using Redoubt.Processes;

namespace Redoubt.Local.Requests;

/// <summary>Sends a command's requests about branches to the supervisor.</summary>
internal static class BranchCalls
{
    private const int MostNames = 10;

    /// <exception cref="CliException">The cluster does not run, or the supervisor refuses.</exception>
    public static async Task<BranchAnswer> AskAsync(ClusterPaths paths, BranchRequest request, CancellationToken cancellation) =>
        (await ControlClient.AskAsync(paths, new ControlRequest.OnBranch(request), cancellation)).Branches!;

    /// <summary>Throws if the cluster has branches. It guards operations that they would not survive.</summary>
    /// <param name="paths">The cluster, which need not run.</param>
    /// <param name="what">Completes "NAME cannot …".</param>
    public static async Task RequireNoneAsync(ClusterPaths paths, string name, string what, CancellationToken cancellation)
    {
        var folder = new BranchFolder(paths);
        if (!folder.Exists)
        {
            return;
        }

        List<string> names;
        try
        {
            names = [.. (await AskAsync(paths, new BranchRequest(BranchVerb.List), cancellation)).Branches.Select(b => b.Name)];
        }
        catch (CliException)
        {
            names = folder.Names();
        }

        if (names.Count > 0)
        {
            string shown = string.Join(", ", names.Take(MostNames)) + (names.Count > MostNames ? ", …" : "");
            throw new CliException(
                $"{name} cannot {what} while it has {Plural.Of(names.Count, "branch", "branches")} ({shown})",
                $"first run ./redoubt branch delete or ./redoubt branch detach for each, with {paths.Options(name)}");
        }
    }
}
