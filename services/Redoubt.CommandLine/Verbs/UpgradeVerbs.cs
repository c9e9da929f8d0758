using System.CommandLine;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.CommandLine.Verbs;

/// <summary>The verb <c>upgrade</c>, with its rehearsal and its rollback.</summary>
internal abstract class UpgradeVerbs<TCall> : VerbSet
    where TCall : Call
{
    private readonly Option<int?> _version = Value<int?>("--postgres", "MAJOR", "The new major version of PostgreSQL, such as 18.");
    private readonly Option<bool> _rollback = Flag("--rollback", "Return to the version and the data from before the last upgrade.");
    private readonly Option<string?> _rehearse =
        Text("--rehearse", "BRANCH", "Only create this branch with the new version, to test against. The expected pause is printed.");

    private readonly Option<bool> _force =
        Flag("--force", "Consent to what the upgrade cannot carry over, or to losing the commits that the rollback undoes.");

    protected UpgradeVerbs() => Add(Listing.Clusters, "Upgrade to a newer major version of PostgreSQL", new Verb(
        "upgrade",
        "Upgrade a cluster to a newer major version of PostgreSQL. It is rehearsed first, while the cluster serves.",
        "shop --postgres 18",
        _version, _rehearse, _rollback, _force, Output())
        .Runs<TCall>(RunAsync));

    /// <summary>With a branch, it runs only the rehearsal.</summary>
    protected abstract Task<Report> UpgradeAsync(TCall call, int version, string? branch, bool force);

    /// <returns>The exit status.</returns>
    protected abstract Task<int> RollBackAsync(TCall call, bool force);

    private async Task<int> RunAsync(TCall call)
    {
        bool isBack = call.Value(_rollback);
        if (isBack == call.Has(_version) || (isBack && call.Has(_rehearse)))
        {
            throw CliException.Usage("Name the new version with --postgres, or give --rollback without --postgres and --rehearse.");
        }

        if (isBack)
        {
            return await RollBackAsync(call, call.Value(_force));
        }

        string? branch = call.Value(_rehearse) is { } given ? RequireBranchName(given) : null;
        if (branch is not null)
        {
            call.Parsed.WarnNoEffect("with --rehearse, which changes nothing in the cluster", _force);
        }

        call.Print(await UpgradeAsync(call, call.Value(_version)!.Value, branch, force: branch is null && call.Value(_force)));
        return 0;
    }
}
