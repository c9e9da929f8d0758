using System.CommandLine;
using Redoubt.CommandLine;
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

    public static Option<bool> Detach() => SharedOptions.Flag("--detach", "Leave the cluster running in the background.");

    public static Option<int?> NewPort(string usual) =>
        SharedOptions.Value<int?>("--port", "PORT", $"PostgreSQL port. If it is in use, the next free one is taken (default: {usual}).");
}
