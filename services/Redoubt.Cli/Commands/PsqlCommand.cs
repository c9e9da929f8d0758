using System.CommandLine;
using System.CommandLine.Parsing;
using System.Diagnostics;
using Redoubt.CommandLine;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Toolchain;
using Redoubt.Postgres.Queries;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt psql</c>.</summary>
internal static class PsqlCommand
{
    public static Command Create()
    {
        var name = ClusterOptions.Name();
        var dir = ClusterOptions.Dir();
        var replica = UriCommand.Replica();
        var branch = SharedOptions.Branch();
        var arguments = new Argument<string[]>("ARGS") { Description = "Arguments for psql, after --.", Arity = ArgumentArity.ZeroOrMore };
        var command = new Command("psql", $"{SharedVerbs.Summary("psql")}\n\nExample: ./redoubt psql -- -c 'SELECT version()'") { name, dir, replica, branch, arguments };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir);
            if (!parsed.IsGiven(name) && !parsed.IsGiven(dir) && parsed.Tokens is [_, { Type: TokenType.Argument, Value: var word }, ..]
                && ClusterPaths.InHome().Any(other => Path.GetFileName(other.Folder) == word))
            {
                Console.Error.WriteLine(
                    $"psql takes {word} for a database of the cluster {ClusterOptions.DefaultName}; for the cluster {word}, write --name {word}.");
            }

            string? user = UserIn(parsed.GetValue(arguments) ?? []);
            var server = LocalDatabase.Parse(await UriCommand.FindAsync(
                paths, parsed.GetValue(replica), parsed.GetValue(branch), user ?? ClusterLogins.Superuser, cancellation));
            int? major = parsed.GetValue(branch) is not { } named ? null
                : (await BranchCalls.AskAsync(paths, new BranchRequest(BranchVerb.Show, named), cancellation)).Branches[0].Postgres;
            string psql = PostgresBinaries.RequireClient("psql", major ?? ClusterSpec.Load(paths.Spec)?.Postgres ?? 17);

            // As defaults, not as an argument: beside -d, psql would take a URI for a user's name and connect elsewhere.
            var start = new ProcessStartInfo(psql, parsed.GetValue(arguments) ?? []);
            start.Environment["PGHOST"] = server.Host;
            start.Environment["PGPORT"] = $"{server.Port}";
            start.Environment["PGUSER"] = server.Username;
            start.Environment["PGDATABASE"] = server.Database;
            if (server.Password is not null && (user is null || !start.Environment.ContainsKey("PGPASSWORD")))
            {
                start.Environment["PGPASSWORD"] = server.Password;
            }

            var proof = start.Environment.ContainsKey("PGSSLMODE") ? null : new ClusterLogins(paths).ProofFolder;
            foreach (var (variable, value) in server.RequireProof(proof).ProofVariables())
            {
                start.Environment[variable] = value;
            }

            start.Environment.Remove("PGHOSTADDR");
            start.Environment.Remove("PGSERVICE");
            using var process = Process.Start(start)!;
            await process.WaitForExitAsync(CancellationToken.None);
            return process.ExitCode == 0 ? 0 : CliException.Failed;
        });
        return command;
    }

    /// <summary>The role that psql's own option names; null: none.</summary>
    private static string? UserIn(string[] arguments) => arguments.Select((argument, i) => argument switch
    {
        "-U" or "--username" => arguments.ElementAtOrDefault(i + 1),
        ['-', 'U', .. var user] => user,
        _ => argument.Split('=', 2) is ["--username", var user] ? user : null,
    }).LastOrDefault(user => user is [_, ..]);
}
