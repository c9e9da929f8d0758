using System.CommandLine;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.CommandLine.Verbs;

/// <summary>The verbs that give the primary's role to a replica or to another cluster.</summary>
internal abstract class RoleVerbs<TCall> : VerbSet
    where TCall : Call
{
    protected RoleVerbs()
    {
        Add(Listing.Availability, "Make a replica the primary", new Verb(
            "switchover", "Shut the primary down cleanly, and promote a replica at the same address.", "shop", Successor)
            .Runs<TCall>(call => SwitchOverAsync(call, call.Value(Successor))));

        var now = Flag(
            "--force", "Promote with the WAL replayed so far, even if the archive is unreadable or superseded. The rest is lost.");
        Add(Listing.Availability, "Promote a standby cluster", new Verb(
            "promote", "Promote a standby cluster, which follows another cluster's archive, after it has replayed all of it.", "west", now)
            .Runs<TCall>(call => PromoteAsync(call, call.Value(now))));

        var accept = Flag("--force", "Accept other pg_hba rules, waiting change streams, lost slots and empty unlogged tables.");
        Add(Listing.Availability, "Switch roles with the peer cluster", new Verb(
            "demote", "Hand the primary's role to the peer cluster without losing a commit, and become its standby.", "east", accept)
            .Runs<TCall>(async call => Console.WriteLine(await DemoteAsync(call, call.Value(accept)))));

        Add(Listing.Availability, "Make a former primary its peer's standby", new Verb(
            "rejoin", "Make a cluster whose peer was promoted its standby. A snapshot keeps the commits that never arrived there.", "east")
            .Runs<TCall>(RejoinAsync));
    }

    protected Option<string?> Successor { get; } = Text("--to", "REPLICA", "Replica to promote (default: the one with the least lag).");

    protected abstract Task SwitchOverAsync(TCall call, string? replica);

    protected abstract Task PromoteAsync(TCall call, bool force);

    /// <returns>A sentence that says what was handed over.</returns>
    protected abstract Task<string> DemoteAsync(TCall call, bool force);

    /// <returns>The exit status.</returns>
    protected abstract Task<int> RejoinAsync(TCall call);
}
