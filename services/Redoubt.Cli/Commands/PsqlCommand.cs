using System.CommandLine;
using System.CommandLine.Parsing;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Redoubt.CommandLine;
using Redoubt.Local;
using Redoubt.Local.Branches;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt psql</c>.</summary>
internal static partial class PsqlCommand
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

            var uri = new Uri(await UriCommand.FindAsync(paths, parsed.GetValue(replica), parsed.GetValue(branch), cancellation));
            int? major = parsed.GetValue(branch) is not { } named ? null
                : (await BranchCalls.AskAsync(paths, new BranchRequest(BranchVerb.Show, named), cancellation)).Branches[0].Postgres;
            string psql = PostgresBinaries.RequireClient("psql", major ?? ClusterSpec.Load(paths.Spec)?.Postgres ?? 17);

            // As defaults, not as an argument: beside -d, psql would take a URI for a user's name and connect elsewhere.
            var start = new ProcessStartInfo(psql, parsed.GetValue(arguments) ?? []);
            start.Environment["PGHOST"] = uri.Host;
            start.Environment["PGPORT"] = $"{uri.Port}";
            start.Environment["PGUSER"] = uri.UserInfo.Split(':')[0];
            start.Environment["PGDATABASE"] = Uri.UnescapeDataString(uri.AbsolutePath[1..]);
            if (BranchUri.OptionsOf(uri) is { } options)
            {
                RequireOptionsKept(start.ArgumentList);
                start.Environment["PGOPTIONS"] = $"{options} {Environment.GetEnvironmentVariable("PGOPTIONS")}".TrimEnd();
                start.Environment["PGPASSWORD"] = start.ArgumentList.Any(NamesUser) && Environment.GetEnvironmentVariable("PGPASSWORD") is { } own
                    ? own : BranchUri.PasswordOf(uri);
            }
            else if (new SecretFolder(paths).PassFile is { } passFile && !start.ArgumentList.Any(NamesUser))
            {
                start.Environment["PGPASSFILE"] = passFile;
                start.Environment.Remove("PGPASSWORD");
            }

            start.Environment.Remove("PGHOSTADDR");
            start.Environment.Remove("PGSERVICE");
            using var process = Process.Start(start)!;
            await process.WaitForExitAsync(CancellationToken.None);
            return process.ExitCode == 0 ? 0 : CliException.Failed;
        });
        return command;
    }

    private static bool NamesUser(string argument) =>
        argument.StartsWith("-U", StringComparison.Ordinal) || argument.StartsWith("--username", StringComparison.Ordinal);

    /// <summary>Options in a connection string replace PGOPTIONS, and the session would be in the parent.</summary>
    private static void RequireOptionsKept(IList<string> arguments)
    {
        if (arguments.Where((_, i) => i == 0 || arguments[i - 1] is not ("-c" or "--command" or "-v" or "--set")).Any(OwnOptions().IsMatch))
        {
            throw new CliException("The keyword options in a connection string would replace the branch; set PGOPTIONS instead.", CliException.WrongUsage);
        }
    }

    [GeneratedRegex(@"^(-d|--dbname=)?(postgres(ql)?://.*[?&]|\s*(\w+\s*=\s*('[^']*'|\S*)\s+)*)options\s*=", RegexOptions.NonBacktracking)]
    private static partial Regex OwnOptions();
}
