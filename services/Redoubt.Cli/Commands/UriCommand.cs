using System.CommandLine;
using Redoubt.Cli.Commands.Branches;
using Redoubt.CommandLine;
using Redoubt.Control.Status;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt uri</c>.</summary>
internal static class UriCommand
{
    public static Command Create()
    {
        var (name, dir, replica, branch) = (ClusterOptions.Name(), ClusterOptions.Dir(), Replica(), SharedOptions.Branch());
        var user = SharedOptions.Text(
            "--user", "ROLE", "With its password, if known (default: postgres; in a masked branch, an ordinary role).");
        var command = new Command("uri", "Print a cluster's connection URI and nothing else.\n\nExample: ./redoubt uri --replica 0")
        {
            name, dir, replica, branch, user,
        };
        command.SetAction(async (parsed, cancellation) => Console.WriteLine(await FindAsync(
            ClusterOptions.Paths(parsed, name, dir), parsed.GetValue(replica), parsed.GetValue(branch), parsed.GetValue(user),
            cancellation)));
        return command;
    }

    public static Option<int?> Replica() =>
        new("--replica") { Description = "Use a replica instead of the primary. 0 is replica-0, or else the first in the list." };

    /// <summary>The URI of the application's database if the cluster has one, on the gateway, the primary, a replica or a branch.</summary>
    /// <exception cref="CliException">The cluster does not run, or has no such replica or branch.</exception>
    public static async Task<string> FindAsync(
        ClusterPaths paths, int? replica, string? branch, string? user, CancellationToken cancellation)
    {
        if (user is "")
        {
            throw new CliException("--user is empty; name a role, or leave it out.", CliException.WrongUsage);
        }

        if (branch is not null)
        {
            var request = replica is null ? new BranchRequest(BranchVerb.Show, BranchOptions.RequireName(branch)) { User = user }
                : throw new CliException("A branch has no replicas; give --branch or --replica.", CliException.WrongUsage);
            return (await BranchCalls.AskAsync(paths, request, cancellation)).Branches[0].Uri;
        }

        var status = await ControlClient.StatusAsync(paths, cancellation);
        string uri = replica is not { } number ? status.DefaultUri!
            : status.Processes.FirstOrDefault(p => p.Role == ProcessRoles.Replica && p.Name == $"replica-{number}")?.Uri
                ?? status.Endpoints!.Replicas.ElementAtOrDefault(number) // after a failover the former primary stands in its place
                ?? throw new CliException(
                    $"There is no replica-{number}; ./redoubt replica list lists them.", CliException.WrongUsage);
        var spec = ClusterSpec.Load(paths.Spec)!;
        user ??= ClusterLogins.Superuser;
        return LocalDatabase.InDatabase(LocalDatabase.As(uri, user, new ClusterLogins(paths).PasswordOf(user, spec)), spec.AppDatabase);
    }
}
