using System.CommandLine;
using Redoubt.Local;
using Redoubt.Local.Clusters;

namespace Redoubt.Cli.Commands;

/// <summary>Options that name a cluster, the same for every command.</summary>
internal static class ClusterOptions
{
    public static Option<string> Name() => new("--name") { Description = "Cluster name.", DefaultValueFactory = _ => "demo" };

    public static Option<string?> Dir() => new("--dir") { Description = "Cluster directory (default: NAME in REDOUBT_HOME, else in .redoubt of a checkout, else in ~/.local/share/redoubt)." };

    public static Option<string?> Tls()
    {
        var option = new Option<string?>("--tls") { Description = "Mutual TLS between processes: on or off (default: on)." };
        option.AcceptOnlyFromAmong("on", "off");
        return option;
    }

    public static Option<string> Output(params string[] more)
    {
        var option = new Option<string>("--output", "-o") { Description = "Output format.", DefaultValueFactory = _ => "table" };
        option.AcceptOnlyFromAmong(["table", "json", .. more]);
        return option;
    }

    /// <summary>The cluster that the options name. Where <c>--name</c> contradicts <c>--dir</c>, the folder counts, with a warning.</summary>
    /// <param name="destructive">The command deletes or replaces data, so a contradiction is refused.</param>
    public static ClusterPaths Paths(ParseResult parsed, Option<string> name, Option<string?> dir, bool destructive = false)
    {
        string wanted = parsed.GetValue(name)!;
        var paths = ClusterPaths.Of(wanted, parsed.GetValue(dir));
        if (parsed.IsGiven(name) && parsed.IsGiven(dir) && paths != ClusterPaths.Of(wanted, null) && paths.TryLoad() is { } there && there.Name != wanted)
        {
            string contradiction = $"The cluster in {paths.Folder} is {there.Name}, not {wanted}";
            if (destructive)
            {
                throw new CliException($"{contradiction}; correct --name or --dir, or leave one out.", CliException.WrongUsage);
            }

            Console.Error.WriteLine($"{contradiction}: --name has no effect beside --dir.");
        }

        return paths;
    }
}
