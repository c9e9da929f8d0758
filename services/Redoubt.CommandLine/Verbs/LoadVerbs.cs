using System.CommandLine;
using Redoubt.Control.Load;
using Redoubt.Control.Load.Drawing;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.CommandLine.Verbs;

/// <summary>The verbs <c>load</c> and <c>console</c>.</summary>
internal abstract class LoadVerbs<TCall> : VerbSet
    where TCall : Call
{
    private readonly Option<string?> _since = Text("--since", "TIME", LoadHelp.Since);
    private readonly Option<string?> _until = Text("--until", "TIME", LoadHelp.Until);
    private readonly Option<string?> _by = Text("--by", LoadHelp.Dimensions, LoadHelp.By);
    private readonly Option<string?> _branch = Text("--branch", "BRANCH", LoadHelp.Branch);
    private readonly Option<string?> _instance = Text("--instance", "NAME", LoadHelp.Instance);
    private readonly Option<string> _output = Output();

    protected LoadVerbs()
    {
        _by.CompletionSources.Add(LoadHelp.Dimensions.Split('|'));
        Add(Listing.Clusters, "Draw the active sessions and the top queries", new Verb(
            "load", LoadHelp.Summary, "shop --since 15m --by query", _since, _until, _by, _branch, _instance, _output)
            .Runs<TCall>(DrawAsync));

        var port = Value<int?>("--port", "PORT", "Port on 127.0.0.1 (default: any free one).").Within(0, 65_535);
        const string Serves = "Serve a read-only web console on loopback until Ctrl-C. The first line is its URL, with the token.";
        Add(Listing.Clusters, "Serve a read-only web console", new Verb("console", Serves, "shop --port 8080", port)
            .Runs<TCall>(call => ServeAsync(call, call.Value(port) ?? 0)));
    }

    /// <returns>The cluster's name, and a reader of its load history or of its branch's.</returns>
    protected abstract Task<(string Cluster, Func<LoadQuery, Task<LoadReport>> Read)> OpenAsync(TCall call, string? branch);

    protected abstract Task ServeAsync(TCall call, int port);

    private async Task DrawAsync(TCall call)
    {
        var arguments = new LoadArguments
        {
            Since = call.Value(_since),
            Until = call.Value(_until),
            By = call.Value(_by),
            Branch = call.Value(_branch),
            Instance = call.Value(_instance),
            Output = call.Value(_output),
        };
        var query = OptionChecks.Parsing(() => arguments.ToQuery(DateTimeOffset.UtcNow));
        var (cluster, read) = await OpenAsync(call, arguments.Branch);
        var screen = Screen.Of(Console.IsOutputRedirected ? null : Console.WindowWidth, Environment.GetEnvironmentVariable);
        await call.Output.WriteAsync(await LoadPage.RenderAsync(arguments, query, cluster, screen, read));
    }
}
