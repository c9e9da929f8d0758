using System.CommandLine;
using System.Diagnostics;
using Redoubt.Cli.Local;
using Redoubt.Cli.Toolchain;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt psql</c>.</summary>
internal static class PsqlCommand
{
    public static Command Create()
    {
        var name = ClusterOptions.Name();
        var dir = ClusterOptions.Dir();
        var replica = new Option<int?>("--replica") { Description = "Ask a replica instead of the primary: 0 is replica-0, or else the first in the list." };
        var arguments = new Argument<string[]>("ARGS") { Description = "Arguments of psql, after --.", Arity = ArgumentArity.ZeroOrMore };
        var command = new Command("psql", "Opens psql on a cluster.\n\nExample: ./redoubt psql -- -c 'SELECT version()'") { name, dir, replica, arguments };
        command.SetAction(async (parsed, cancellation) =>
        {
            var status = await ControlClient.StatusAsync(ClusterOptions.Paths(parsed, name, dir), cancellation);
            string uri = parsed.GetValue(replica) is not { } number ? status.Endpoints!.Primary!
                : status.Processes.FirstOrDefault(p => p.Role == "replica" && p.Name == $"replica-{number}")?.Uri
                    ?? status.Endpoints!.Replicas.ElementAtOrDefault(number) // after a failover the one that was the primary stands in its place
                    ?? throw new CliException($"There is no replica-{number}; ./redoubt replica list shows those that there are.", CliException.WrongUsage);
            string psql = Tool.Require("psql", "apt-get install postgresql-client");
            using var process = Process.Start(new ProcessStartInfo(psql, [.. parsed.GetValue(arguments) ?? [], uri]))!;
            await process.WaitForExitAsync(CancellationToken.None);
            return process.ExitCode == 0 ? 0 : CliException.Failed;
        });
        return command;
    }
}
