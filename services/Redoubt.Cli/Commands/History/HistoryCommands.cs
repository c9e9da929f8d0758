using System.CommandLine;
using Redoubt.Cli.Commands.Branches;
using Redoubt.CommandLine;
using Redoubt.Control.History;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.History;

namespace Redoubt.Cli.Commands.History;

/// <summary><c>./redoubt history</c>, <c>recover table</c>, <c>diff</c> and <c>undo</c>.</summary>
internal static class HistoryCommands
{
    public static Command List() =>
        Complete(new("history", Describe("history", "--since '2 hours ago' --table orders --min-rows 1000")), OptionSets.History());

    public static Command Diff() => Complete(new("diff", Describe("diff", "--from '1 hour ago' --table orders")), OptionSets.Diff());

    public static Command Recover() => new("recover", Describe("recover", "table orders --before 8812 --as orders_old"))
    {
        Recover(RecoveryScope.Table, "table", "orders", "Bring back dropped tables, or the earlier rows of present ones."),
        Recover(RecoveryScope.Schema, "schema", "sales", "Bring back a dropped schema, or what a schema has lost."),
        Recover(RecoveryScope.Database, "database", "shop", "Bring back a dropped database, or an earlier state of one."),
    };

    public static Command Undo()
    {
        var xids = Words("XID", "The transactions, as ./redoubt history or txid_current() prints them.", ArgumentArity.ZeroOrMore);
        var options = OptionSets.Undo();
        return Complete(
            new("undo", Describe("undo", "8812 --apply")) { xids },
            options with { Read = parsed => options.Read(parsed) with { Xids = parsed.GetValue(xids) ?? [] } });
    }

    private static Command Recover(RecoveryScope scope, string word, string example, string summary)
    {
        var names = Words(
            word.ToUpperInvariant(), $"The {word}'s name at that point.",
            scope == RecoveryScope.Table ? ArgumentArity.OneOrMore : ArgumentArity.ExactlyOne);
        var options = OptionSets.Recover();
        return Complete(
            new(word, $"{summary}\n\nExample: ./redoubt recover {word} {example} --before 8812") { names },
            options with { Read = parsed => options.Read(parsed) with { Scope = scope, Names = parsed.GetValue(names) ?? [] } });
    }

    /// <summary>The parser would take a misspelt option for one more word.</summary>
    private static Argument<string[]> Words(string name, string description, ArgumentArity arity)
    {
        var words = new Argument<string[]>(name) { Description = description, Arity = arity };
        words.CustomParser = result => [.. result.Tokens.Select(token => token.Value)]; // the default one makes no array at arity one
        words.Validators.Add(result =>
        {
            if (result.Tokens.FirstOrDefault(token => token.Value.StartsWith('-')) is { } option)
            {
                result.AddError($"Unrecognized command or argument '{option.Value}'.");
            }
        });
        return words;
    }

    private static string Describe(string verb, string example) => $"{SharedVerbs.Summary(verb)}\n\nExample: ./redoubt {verb} {example}";

    /// <summary>Adds the options and the action.</summary>
    private static Command Complete(Command command, OptionSet<HistoryArguments> options)
    {
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        Array.ForEach([.. options.All, name, dir], command.Add);
        command.SetAction(async (parsed, cancellation) =>
        {
            HistoryRequest request;
            try
            {
                request = options.Read(parsed).ToRequest(DateTimeOffset.UtcNow);
            }
            catch (FormatException e)
            {
                throw new CliException(e.Message, CliException.WrongUsage);
            }

            var paths = ClusterOptions.Paths(parsed, name, dir, destructive: request.Writes);
            if (request is { Writes: true, Branch: { } branch })
            {
                string uri = await UriCommand.FindAsync(paths, replica: null, branch, ClusterLogins.Superuser, cancellation);
                request = request with { BranchPassword = LocalDatabase.Parse(uri).Password };
            }

            return await HistoryProcess.RunAsync(paths, request, cancellation);
        });
        return command;
    }
}
