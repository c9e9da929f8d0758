using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Control.History;
using Redoubt.Local;
using Redoubt.Local.History;

namespace Redoubt.Cli.Commands.History;

/// <summary><c>./redoubt history</c>, <c>recover table</c>, <c>diff</c> and <c>undo</c>.</summary>
internal static class HistoryCommands
{
    public static Command List() =>
        Complete(new("history", Describe("history", "--since '2 hours ago' --table orders --min-rows 1000")), OptionSets.History());

    public static Command Diff() => Complete(new("diff", Describe("diff", "--from '1 hour ago' --table orders")), OptionSets.Diff());

    public static Command Recover()
    {
        string description = Describe("recover", "table orders --before 8812 --as orders_old");
        var table = new Argument<string>("TABLE") { Description = "The table's name at that point, as in SQL." };
        var options = OptionSets.Recover();
        return new Command("recover", description)
        {
            Complete(
                new("table", description) { table },
                options with { Read = parsed => options.Read(parsed) with { Table = parsed.GetValue(table) } }),
        };
    }

    public static Command Undo()
    {
        var xid = new Argument<string>("XID") { Description = "The transaction, as ./redoubt history or txid_current() prints it." };
        var options = OptionSets.Undo();
        return Complete(
            new("undo", Describe("undo", "8812 --apply")) { xid },
            options with { Read = parsed => options.Read(parsed) with { Xid = parsed.GetValue(xid) } });
    }

    private static string Describe(string verb, string example) => $"{SharedVerbs.Summary(verb)}\n\nExample: ./redoubt {verb} {example}";

    /// <summary>Adds the options and the action.</summary>
    private static Command Complete(Command command, OptionSet<HistoryArguments> options)
    {
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        Array.ForEach([.. options.All, name, dir], command.Add);
        command.SetAction((parsed, cancellation) =>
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

            return HistoryProcess.RunAsync(ClusterOptions.Paths(parsed, name, dir, destructive: request.Writes), request, cancellation);
        });
        return command;
    }
}
