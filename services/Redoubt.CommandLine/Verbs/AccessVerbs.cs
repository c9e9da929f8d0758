using System.CommandLine;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.CommandLine.Verbs;

/// <summary>The verbs <c>psql</c> and <c>logs</c>. Their back ends return the exit status.</summary>
internal abstract class AccessVerbs<TCall> : VerbSet
    where TCall : Call
{
    protected AccessVerbs()
    {
        var branch = Branch();
        var arguments = new Argument<string[]>("ARGS") { Description = "Arguments for psql, after --." };
        Add(Listing.Clusters, "Connect with psql", new Verb(
            "psql", "Connect to a cluster with psql.", "--name shop -- -c 'SELECT version()'", branch, arguments)
            .Runs<TCall>(call => PsqlAsync(call, call.Value(branch), call.Value(arguments) ?? [])));

        var follow = Flag("--follow", "Keep printing new lines until Ctrl-C.", "-f");
        Add(Listing.Clusters, "Print the logs", new Verb("logs", "Print the logs of a cluster's processes.", "--name shop -f", follow)
            .Runs<TCall>(call => LogsAsync(call, call.Value(follow))));
    }

    protected abstract Task<int> PsqlAsync(TCall call, string? branch, string[] arguments);

    protected abstract Task<int> LogsAsync(TCall call, bool follow);
}
