using System.CommandLine;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.CommandLine.Verbs;

/// <summary>The verbs <c>status</c> and <c>list</c>.</summary>
internal abstract class StatusVerbs<TCall> : VerbSet
    where TCall : Call
{
    protected StatusVerbs(Option<string> statusOutput)
    {
        Add(Listing.Clusters, "Show whether a cluster works, and how to connect", new Verb(
            "status", "Show whether a cluster works, how to connect, and the state of its parts.", "shop -o json", statusOutput)
            .Runs<TCall>(ShowAsync));
        Add(Listing.Clusters, "List the clusters", new Verb("list", "List the clusters, with their state.", "-o json", Output())
            .Runs<TCall>(async call => call.Print(await ListAsync(call))));
    }

    protected abstract Task ShowAsync(TCall call);

    protected abstract Task<Report> ListAsync(TCall call);
}
