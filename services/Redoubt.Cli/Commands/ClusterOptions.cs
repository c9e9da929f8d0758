using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Commands;

/// <summary>Options that name a cluster, the same for every command.</summary>
internal static class ClusterOptions
{
    /// <summary>The cluster of a command that names none.</summary>
    public const string DefaultName = "demo";

    private static string Home => $"$REDOUBT_HOME, else in {(Installation.IsPresent ? "~/.local/share/redoubt" : "the clone's .redoubt")}";

    public static Option<string> Name()
    {
        var option = SharedOptions.Cluster<string>();
        option.DefaultValueFactory = _ => DefaultName;
        return option;
    }

    public static Option<string?> Dir() => SharedOptions.Text("--dir", "DIR", $"Cluster directory (default: NAME in {Home}).");

    public static Option<string?> NewDir() => SharedOptions.Text("--as-dir", "DIR", $"The new cluster's directory (default: NEW in {Home}).");

    public static Option<string?> Tls()
    {
        var option = new Option<string?>("--tls") { Description = "Mutual TLS between processes (default: on)." };
        option.AcceptOnlyFromAmong("on", "off");
        return option;
    }

    public static Option<string> Output() => SharedOptions.Output();

    /// <summary>The cluster that the options name. Where <c>--name</c> contradicts <c>--dir</c>, the folder counts, with a warning.</summary>
    /// <param name="destructive">The command deletes or replaces data, so a contradiction is refused.</param>
    public static ClusterPaths Paths(ParseResult parsed, Option<string> name, Option<string?> dir, bool destructive = false)
    {
        string wanted = parsed.GetValue(name)!;
        var paths = ClusterPaths.Of(wanted, parsed.GetValue(dir));
        if (parsed.IsGiven(name) && parsed.IsGiven(dir) && paths != ClusterPaths.Of(wanted, null) && File.Exists(paths.Spec)
            && paths.TryLoad()?.Name is var there && there != wanted && (there is not null || (destructive && Path.GetFileName(paths.Folder) != wanted)))
        {
            string contradiction = $"The cluster in {paths.Folder} {(there is null ? "cannot be read, and may not be" : $"is {there}, not")} {wanted}";
            if (destructive)
            {
                throw new CliException($"{contradiction}; correct --name or --dir, or leave one out.", CliException.WrongUsage);
            }

            Console.Error.WriteLine($"{contradiction}: --name has no effect beside --dir.");
        }

        return paths;
    }
}
