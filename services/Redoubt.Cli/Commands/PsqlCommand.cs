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
        var replica = UriCommand.Replica();
        var arguments = new Argument<string[]>("ARGS") { Description = "Arguments for psql, after --.", Arity = ArgumentArity.ZeroOrMore };
        var command = new Command("psql", "Connect to a cluster with psql.\n\nExample: ./redoubt psql -- -c 'SELECT version()'") { name, dir, replica, arguments };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir);
            var uri = new Uri(await UriCommand.FindAsync(paths, parsed.GetValue(replica), cancellation));
            string psql = PostgresBinaries.RequireClient("psql", ClusterSpec.Load(paths.Spec)?.Postgres ?? 17);

            // As defaults, not as an argument: beside -d, psql would take a URI for a user's name and connect elsewhere.
            var start = new ProcessStartInfo(psql, parsed.GetValue(arguments) ?? []);
            start.Environment["PGHOST"] = uri.Host;
            start.Environment["PGPORT"] = $"{uri.Port}";
            start.Environment["PGUSER"] = uri.UserInfo;
            start.Environment["PGDATABASE"] = Uri.UnescapeDataString(uri.AbsolutePath[1..]);
            start.Environment.Remove("PGHOSTADDR");
            start.Environment.Remove("PGSERVICE");
            using var process = Process.Start(start)!;
            await process.WaitForExitAsync(CancellationToken.None);
            return process.ExitCode == 0 ? 0 : CliException.Failed;
        });
        return command;
    }
}
