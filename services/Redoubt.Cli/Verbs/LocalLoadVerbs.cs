using Redoubt.Cli.Commands;
using Redoubt.Cli.Commands.WebConsole;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Load;
using Redoubt.Local.Load;
using Redoubt.WebConsole.Server;

namespace Redoubt.Cli.Verbs;

/// <summary>Reads a local cluster's load history, and serves its console.</summary>
internal sealed class LocalLoadVerbs : LoadVerbs<LocalCall>
{
    protected override async Task<(string Cluster, Func<LoadQuery, Task<LoadReport>> Read)> OpenAsync(LocalCall call, string? branch)
    {
        var paths = call.Paths();
        string volume = await LocalLoad.VolumeAsync(paths, branch, call.Cancellation);
        string cluster = paths.TryLoad()?.Name ?? call.Value(call.Name)!;
        return (cluster, query => LocalLoad.ReadAsync(paths, query with { Volume = volume }, call.Cancellation));
    }

    protected override Task ServeAsync(LocalCall call, int port)
    {
        var paths = call.Paths();
        return ConsoleServer.RunAsync(new LocalConsoleSource(paths, paths.RequireSpec().Name), port, call.Cancellation);
    }
}
