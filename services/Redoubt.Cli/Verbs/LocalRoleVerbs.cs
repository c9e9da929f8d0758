using System.CommandLine;
using Redoubt.Cli.Commands;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Local.Archives;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Verbs;

/// <summary>Changes the roles of a local cluster's processes, or of a pair of clusters. <c>failover</c> exists only here.</summary>
internal sealed class LocalRoleVerbs : RoleVerbs<LocalCall>
{
    private readonly Option<bool> _detach = ClusterOptions.Detach();

    public LocalRoleVerbs()
    {
        Find("rejoin").With(_detach);
        Add(Listing.Availability, "Kill the primary, and promote a replica", new Verb(
            "failover", "Kill the primary and promote a replica on the same port.", "--to replica-0", Successor)
            .Runs<LocalCall>(call => call.RequestAsync(new ControlRequest.Failover(call.Value(Successor), IsPlanned: false))));
    }

    protected override Task SwitchOverAsync(LocalCall call, string? replica) =>
        call.RequestAsync(new ControlRequest.Failover(replica, IsPlanned: true));

    protected override async Task PromoteAsync(LocalCall call, bool force)
    {
        var paths = call.Paths(destructive: true);
        await new StandbyPromoter(paths, force).RunAsync(call.Cancellation);
        ClusterStart.PrintWarnings(await ControlClient.StatusAsync(paths, call.Cancellation), Console.Error);
    }

    protected override async Task<string> DemoteAsync(LocalCall call, bool force)
    {
        var request = new ControlRequest.Demote(force);
        return (await ControlClient.AskAsync(call.Paths(destructive: true), request, call.Cancellation)).Done!;
    }

    protected override async Task<int> RejoinAsync(LocalCall call)
    {
        var paths = call.Paths(destructive: true);
        if (!await InPlaceRestore.ResumeAsync(paths, PeerRejoin.Request, call.Cancellation))
        {
            await PeerRejoin.RunAsync(paths, call.Cancellation);
        }

        return await LocalRestoreVerbs.StartRestoredAsync(paths, call.Value(_detach), call.Cancellation);
    }
}
