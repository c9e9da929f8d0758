using System.CommandLine;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt restore</c>.</summary>
internal sealed class RestoreVerb : Verb
{
    private static readonly Option<string?> As = SharedOptions.NewCluster();
    private static readonly Option<bool> InPlace = SharedOptions.InPlace().WithNote("The default without --as and --name.");
    private static readonly Option<string?> Branch =
        SharedOptions.Text("--branch", "BRANCH", "With --as: restore the backup of this branch.");
    private static readonly Option[] Targets = [Options.Snapshot, Options.ToTime, Options.ToLsn];

    public override string Name => "restore";

    public override string Details => """
        --as creates a cluster with the settings of NAME, but without its archive and TLS host names. NAME is not changed.
        Without a snapshot, time or LSN it restores all that is archived.
        --in-place stops PostgreSQL, saves its state as a snapshot, and starts from the earlier state. An in-place restore that
        has not begun by --timeout is withdrawn.
        """;

    public override IReadOnlyList<string> Examples =>
        ["restore shop --to-time '10 minutes ago' --as shop-restored", "restore shop --snapshot before-migration --in-place"];

    public override IReadOnlyList<Option> OwnOptions => [.. Targets, As, InPlace, Branch];

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(30);

    public override bool IsStrict(string? action) => true;

    public override async Task<int> RunAsync(Invocation invocation)
    {
        string? newName = invocation.Value(As) is { } given ? ObjectName.Checked(given, "cluster") : null;
        string? branchName = invocation.Value(Branch) is { } named ? ObjectName.Checked(named, "branch") : null;
        if (branchName is not null && (newName is null || invocation.Has(Options.Snapshot)))
        {
            throw PluginException.Usage("A branch's backup is restored into a new cluster; write --as NEW, and no --snapshot.");
        }

        var target = Target(invocation, isInPlace: newName is null);
        var branch = branchName is null ? null : await (await invocation.ApiAsync()).BranchAsync(branchName);
        if (branch is not null && invocation.OrClusterOption(invocation.Name) is { } other && other != branch.Spec.Cluster)
        {
            throw new PluginException($"{branchName} is a branch of {branch.Spec.Cluster}, not of {other}; leave the cluster's name out.");
        }

        var cluster = await (branch is null ? invocation.ClusterAsync() : (await invocation.ApiAsync()).ClusterAsync(branch.Spec.Cluster));
        var api = await invocation.ApiAsync();
        if (newName is not null)
        {
            Console.WriteLine($"Restoring {branchName ?? cluster.Name()} to {target} as the new cluster {newName}");
            await NewClusterRestore.RunAsync(api, cluster, target, newName, invocation.Deadline, branch);
            return 0;
        }

        string hint = invocation.Has(InPlace) ? "" : " (--as NEW makes a new cluster instead)";
        Console.WriteLine($"Restoring {cluster.Name()} in place to {target}: PostgreSQL restarts, and a snapshot allows an undo{hint}");
        await InPlaceRestore.RunAsync(api, cluster, target, invocation.Deadline);
        return 0;
    }

    private static RestoreTarget Target(Invocation invocation, bool isInPlace)
    {
        if (!isInPlace && invocation.Has(InPlace))
        {
            throw PluginException.Usage("--as makes a new cluster and --in-place changes this one; choose one.");
        }

        // Locally, the same line changes nothing.
        if (isInPlace && !invocation.Has(InPlace) && invocation.Has(Options.Cluster))
        {
            throw PluginException.Usage("Write --as NEW for a new cluster, or --in-place to restore the named cluster itself.");
        }

        return Targets.Where(invocation.Has).ToList() switch
        {
            [] when isInPlace => throw PluginException.Usage("Restore to what? Write --snapshot SNAPSHOT, --to-time TIME or --to-lsn LSN."),
            [var first, var second, ..] => throw PluginException.Usage($"{first.Name} and {second.Name} name two targets; choose one."),
            _ => RestoreTarget.Parse(
                invocation.Value(Options.Snapshot), invocation.Value(Options.ToTime), invocation.Value(Options.ToLsn),
                DateTimeOffset.UtcNow),
        };
    }
}
