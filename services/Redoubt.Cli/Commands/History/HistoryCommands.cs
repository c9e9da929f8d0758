using System.CommandLine;
using Redoubt.Control.History;
using Redoubt.Local;
using Redoubt.Local.History;

namespace Redoubt.Cli.Commands.History;

/// <summary><c>./redoubt history</c>, <c>recover table</c>, <c>diff</c> and <c>undo</c>.</summary>
internal static class HistoryCommands
{
    private const string Point = "a time such as '10 minutes ago', an LSN, or a snapshot's name";

    public static Command List()
    {
        var since = Text("--since", "TIME", "Only transactions that committed at or after this time, such as '2 hours ago'.");
        var until = Text("--until", "TIME", "Only transactions that committed at or before this time.");
        var table = Text("--table", "TABLE", "Only transactions that changed this table.");
        var minRows = Text("--min-rows", "N", "Only transactions that changed at least this many rows, or dropped or truncated something.");
        var limit = Text("--limit", "N", "Show only the newest N transactions; 0 shows all.");
        var database = Text("--database", "NAME", "Only transactions in this database (default: all).");
        var command = new Command(
            "history",
            "List committed transactions with their tables, rows, drops and truncations.\n\n"
            + "Example: ./redoubt history --since '2 hours ago' --table orders --min-rows 1000")
        {
            since, until, table, minRows, limit, database,
        };
        return Complete(command, ["table", "json"], parsed => new HistoryArguments(HistoryVerb.List)
        {
            Since = parsed.GetValue(since),
            Until = parsed.GetValue(until),
            Table = parsed.GetValue(table),
            MinRows = parsed.GetValue(minRows),
            Limit = parsed.GetValue(limit),
            Database = parsed.GetValue(database),
        });
    }

    public static Command Recover()
    {
        const string Example = "\n\nExample: ./redoubt recover table orders --before 8812 --as orders_old";
        var table = new Argument<string>("TABLE") { Description = "The table's name at that point, as in SQL." };
        var before = Text("--before", "XID", "Take the table as it was just before this transaction committed.");
        var at = Text("--at", "POINT", $"Take the table as it was at {Point}.");
        var newName = Text("--as", "NAME", "Create the table under this name, beside the present one.");
        var replace = new Option<bool>("--replace") { Description = "Replace the present table's rows, after taking a snapshot." };
        var database = Text("--database", "NAME", "The table's database (default: the one that has the table).");
        var command = new Command("table", $"Bring one table back into the live database, with its indexes and constraints.{Example}")
        {
            table, before, at, newName, replace, database,
        };
        return new Command("recover", $"Bring a dropped or damaged table back from the history.{Example}")
        {
            Complete(command, ["table", "json"], parsed => new HistoryArguments(HistoryVerb.Recover)
            {
                Table = parsed.GetValue(table),
                Xid = parsed.GetValue(before),
                At = parsed.GetValue(at),
                As = parsed.GetValue(newName),
                Replace = parsed.GetValue(replace),
                Database = parsed.GetValue(database),
            }),
        };
    }

    public static Command Diff()
    {
        var from = Text("--from", "POINT", $"The earlier state: {Point}.");
        var to = Text("--to", "POINT", "The later state (default: now).");
        var branch = Text("--branch", "NAME", "Compare this branch with the point where it began.");
        var table = Text("--table", "TABLE", "Compare only this table.");
        var limit = Text("--limit", "N", "Show at most N rows of each table; 0 shows all. Only for -o table.");
        var database = Text("--database", "NAME", "Compare only this database (default: all that have changed).");
        var command = new Command(
            "diff",
            "Show the rows and the schema that differ between two points, or in a branch.\n\n"
            + "Example: ./redoubt diff --from '1 hour ago' --table orders")
        {
            from, to, branch, table, limit, database,
        };
        return Complete(command, ["table", "json", "sql"], parsed => new HistoryArguments(HistoryVerb.Diff)
        {
            From = parsed.GetValue(from),
            To = parsed.GetValue(to),
            Branch = parsed.GetValue(branch),
            Table = parsed.GetValue(table),
            Limit = parsed.GetValue(limit),
            Database = parsed.GetValue(database),
        });
    }

    public static Command Undo()
    {
        var xid = new Argument<string>("XID") { Description = "The transaction, as ./redoubt history or txid_current() prints it." };
        var apply = new Option<bool>("--apply") { Description = "Run the SQL in one transaction instead of printing it." };
        var skip = new Option<bool>("--skip-conflicts") { Description = "Leave rows that have changed since, and undo the rest." };
        var command = new Command(
            "undo", "Print or run the SQL that reverses one committed transaction.\n\nExample: ./redoubt undo 8812 --apply")
        {
            xid, apply, skip,
        };
        return Complete(command, ["table", "json", "sql"], parsed => new HistoryArguments(HistoryVerb.Undo)
        {
            Xid = parsed.GetValue(xid),
            Apply = parsed.GetValue(apply),
            SkipConflicts = parsed.GetValue(skip),
        });
    }

    private static Option<string?> Text(string name, string value, string description) =>
        new(name) { HelpName = value, Description = description };

    /// <summary>Adds the options that all have, and the action.</summary>
    private static Command Complete(Command command, string[] formats, Func<ParseResult, HistoryArguments> read)
    {
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        var output = new Option<string>("--output", "-o") { Description = "Output format.", DefaultValueFactory = _ => "table" };
        output.AcceptOnlyFromAmong(formats);
        command.Add(output);
        command.Add(name);
        command.Add(dir);
        command.SetAction((parsed, cancellation) =>
        {
            HistoryRequest request;
            try
            {
                request = (read(parsed) with { Output = parsed.GetValue(output) }).ToRequest(DateTimeOffset.UtcNow);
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
