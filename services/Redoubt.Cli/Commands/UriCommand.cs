using System.CommandLine;
using Redoubt.Cli.Local;
using Redoubt.Control.Status;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt uri</c>.</summary>
internal static class UriCommand
{
    public static Command Create()
    {
        var (name, dir, replica) = (ClusterOptions.Name(), ClusterOptions.Dir(), Replica());
        var command = new Command("uri", "Print a cluster's connection URI and nothing else.\n\nExample: ./redoubt uri --replica 0")
        {
            name, dir, replica,
        };
        command.SetAction(async (parsed, cancellation) =>
            Console.WriteLine(await FindAsync(ClusterOptions.Paths(parsed, name, dir), parsed.GetValue(replica), cancellation)));
        return command;
    }

    public static Option<int?> Replica() =>
        new("--replica") { Description = "Use a replica instead of the primary. 0 is replica-0, or else the first in the list." };

    /// <summary>The URI of the application's database if the cluster has one, on the gateway, else the primary, or on a replica.</summary>
    /// <exception cref="CliException">The cluster does not run, or has no such replica.</exception>
    public static async Task<string> FindAsync(ClusterPaths paths, int? replica, CancellationToken cancellation)
    {
        var status = await ControlClient.StatusAsync(paths, cancellation);
        string uri = replica is not { } number ? status.DefaultUri!
            : status.Processes.FirstOrDefault(p => p.Role == ProcessRoles.Replica && p.Name == $"replica-{number}")?.Uri
                ?? status.Endpoints!.Replicas.ElementAtOrDefault(number) // after a failover the former primary stands in its place
                ?? throw new CliException(
                    $"There is no replica-{number}; ./redoubt replica list lists them.", CliException.WrongUsage);
        return LocalDatabase.InDatabase(uri, ClusterSpec.Load(paths.Spec)?.AppDatabase);
    }
}
