using System.CommandLine;
using System.Text.Json;
using Redoubt.CommandLine;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Spectre.Console;

namespace Redoubt.Cli.Commands;

/// <summary>One run of a verb on the cluster that <c>--name</c> and <c>--dir</c> name.</summary>
internal sealed class LocalCall : Call
{
    public LocalCall(ParseResult parsed, Option<string> name, Option<string?> dir, CancellationToken cancellation)
        : base(parsed, cancellation)
    {
        Name = name;
        Dir = dir;
        WidenTables();
    }

    public Option<string> Name { get; }

    public Option<string?> Dir { get; }

    /// <summary>Lifts the default of 80 columns when output is redirected. It also binds Spectre to <see cref="Console.Out"/>.</summary>
    public static void WidenTables()
    {
        if (Console.IsOutputRedirected)
        {
            AnsiConsole.Profile.Width = 160;
        }
    }

    /// <summary>The cluster's folder. Where <c>--name</c> contradicts <c>--dir</c>, <c>--dir</c> wins, with a warning.</summary>
    /// <param name="destructive">The command deletes or replaces data, so a contradiction is refused.</param>
    public ClusterPaths Paths(bool destructive = false)
    {
        string wanted = Value(Name)!;
        var paths = ClusterPaths.Of(wanted, Value(Dir));
        if (!Has(Name) || !Has(Dir) || paths == ClusterPaths.Of(wanted, null) || !File.Exists(paths.Spec))
        {
            return paths;
        }

        string? there = paths.TryLoad()?.Name;

        // If the spec is unreadable, a destructive command requires the folder to bear the cluster's name.
        bool mayBeOther = there is null && destructive && Path.GetFileName(paths.Folder) != wanted;
        if (there == wanted || (there is null && !mayBeOther))
        {
            return paths;
        }

        string found = there is null ? "cannot be read, and may not be" : $"is {there}, not";
        string contradiction = $"The cluster in {paths.Folder} {found} {wanted}";
        if (destructive)
        {
            throw CliException.Usage(contradiction, "correct --name or --dir, or leave one out.");
        }

        Console.Error.WriteLine($"{contradiction}: --name has no effect beside --dir.");
        return paths;
    }

    /// <summary>Sends a request to the supervisor, and prints its answer.</summary>
    public async Task RequestAsync(ControlRequest request, bool destructive = false) =>
        await ControlClient.RunAsync(Paths(destructive), request, Cancellation);

    public override string Advise(string verb, string cluster) =>
        $"./redoubt {verb} {ClusterPaths.Of(Value(Name)!, Value(Dir)).Options(cluster)}";

    protected override string ToJson(object document) => JsonSerializer.Serialize(document, ClusterSpec.Json);
}
