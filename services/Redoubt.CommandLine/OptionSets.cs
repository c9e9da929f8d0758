using System.CommandLine;
using Redoubt.Control.History;
using Redoubt.Control.Load;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.CommandLine;

/// <summary>The options that both programs also read alike.</summary>
internal static class OptionSets
{
    public static OptionSet<HistoryArguments> History()
    {
        var since = Text("--since", "TIME", "Only transactions that committed at or after this time, such as '2 hours ago' or 2h.");
        var until = Text("--until", "TIME", "Only transactions that committed at or before this time.");
        var table = Text("--table", "TABLE", "Only transactions that changed this table.");
        var minRows = Text("--min-rows", "N", "Only transactions that changed at least this many rows, or dropped or truncated something.");
        var limit = Text("--limit", "N", "Show only the newest N transactions; 0 shows all.");
        var database = Text("--database", "NAME", "Only transactions in this database (default: all).");
        var branch = Text("--branch", "BRANCH", "List the transactions of this branch, whose IDs are its own.");
        var output = Output();
        return new([since, until, table, minRows, limit, database, branch, output], parsed => new HistoryArguments(HistoryVerb.List)
        {
            Branch = parsed.GetValue(branch),
            Since = parsed.GetValue(since),
            Until = parsed.GetValue(until),
            Table = parsed.GetValue(table),
            MinRows = parsed.GetValue(minRows),
            Limit = parsed.GetValue(limit),
            Database = parsed.GetValue(database),
            Output = parsed.GetValue(output),
        });
    }

    public static OptionSet<HistoryArguments> Recover()
    {
        var xid = Text("--before", "XID", "Take it as it was just before this transaction committed.");
        var at = Text("--at", Point, "Take it as it was at this point, such as '10 minutes ago'.");
        var newName = Text("--as", "NAME", "Create it under this name, beside the present one.");
        var replace = Flag("--replace", "Replace the rows of the present tables, after taking a snapshot.");
        var database = Text("--database", "NAME", "The database of the table or schema (default: the one that had it).");
        var branch = Text("--branch", "BRANCH", "Recover in this branch, from its own history.");
        var output = Output();
        return new([xid, at, newName, replace, database, branch, output], parsed => new HistoryArguments(HistoryVerb.Recover)
        {
            Branch = parsed.GetValue(branch),
            Xid = parsed.GetValue(xid),
            At = parsed.GetValue(at),
            As = parsed.GetValue(newName),
            Replace = parsed.GetValue(replace),
            Database = parsed.GetValue(database),
            Output = parsed.GetValue(output),
        });
    }

    public static OptionSet<HistoryArguments> Diff()
    {
        var from = Text("--from", Point, "The earlier state, such as '10 minutes ago'.");
        var to = Text("--to", Point, "The later state (default: now).");
        var branch = Text("--branch", "BRANCH", "Compare this branch with the point where it began.");
        var table = Text("--table", "TABLE", "Compare only this table.");
        var limit = Text("--limit", "N", "Show at most N rows of each table; 0 shows all. Only for -o table.");
        var database = Text("--database", "NAME", "Compare only this database (default: all that have changed).");
        var withScript = Flag("--with-script", "Include what the branch's script has done. That shows what it has masked.");
        var output = Output("sql");
        return new([from, to, branch, table, limit, database, withScript, output], parsed => new HistoryArguments(HistoryVerb.Diff)
        {
            WithScript = parsed.GetValue(withScript),
            From = parsed.GetValue(from),
            To = parsed.GetValue(to),
            Branch = parsed.GetValue(branch),
            Table = parsed.GetValue(table),
            Limit = parsed.GetValue(limit),
            Database = parsed.GetValue(database),
            Output = parsed.GetValue(output),
        });
    }

    public static OptionSet<HistoryArguments> Undo()
    {
        var apply = Flag("--apply", "Run the SQL in one transaction instead of printing it.");
        var skipConflicts = Flag("--skip-conflicts", "Leave rows that have changed since, and undo the rest.");
        var changedColumns = Flag("--changed-columns", "Set back only the updated columns, also where others have changed since.");
        var rowsOnly = Flag("--rows-only", "Undo the rows of a transaction that also ran DDL, and keep the DDL.");
        var since = Text("--since", "TIME", "Without XID: undo the transactions from this time on that changed --table.");
        var until = Text("--until", "TIME", "Without XID: the time of the last of them (default: now).");
        var table = Text("--table", "TABLE", "Without XID: the table that they changed. Their rows in other tables are undone too.");
        var database = Text("--database", "NAME", "Their database, if several have the table.");
        var branch = Text("--branch", "BRANCH", "Undo transactions of this branch, whose IDs are its own.");
        var output = Output("sql");
        Option[] all = [apply, skipConflicts, changedColumns, rowsOnly, since, until, table, database, branch, output];
        return new(all, parsed => new HistoryArguments(HistoryVerb.Undo)
        {
            ChangedColumns = parsed.GetValue(changedColumns),
            RowsOnly = parsed.GetValue(rowsOnly),
            Since = parsed.GetValue(since),
            Until = parsed.GetValue(until),
            Table = parsed.GetValue(table),
            Database = parsed.GetValue(database),
            Branch = parsed.GetValue(branch),
            Apply = parsed.GetValue(apply),
            SkipConflicts = parsed.GetValue(skipConflicts),
            Output = parsed.GetValue(output),
        });
    }

    public static OptionSet<LoadArguments> Load()
    {
        var since = Text("--since", "TIME", LoadHelp.Since);
        var until = Text("--until", "TIME", LoadHelp.Until);
        var by = Text("--by", LoadHelp.Dimensions, LoadHelp.By);
        by.CompletionSources.Add(LoadHelp.Dimensions.Split('|'));
        var branch = Text("--branch", "BRANCH", LoadHelp.Branch);
        var instance = Text("--instance", "NAME", LoadHelp.Instance);
        var output = Output();
        return new([since, until, by, branch, instance, output], parsed => new LoadArguments
        {
            Since = parsed.GetValue(since),
            Until = parsed.GetValue(until),
            By = parsed.GetValue(by),
            Branch = parsed.GetValue(branch),
            Instance = parsed.GetValue(instance),
            Output = parsed.GetValue(output),
        });
    }

    /// <summary>The databases of an import or export; null: all. Only <c>--database</c> can name one that has a comma.</summary>
    public static OptionSet<string[]?> Databases()
    {
        var one = Value<string[]>("--database", "NAME", "Copy only this database, or several if repeated (default: all).");
        var several = Text("--databases", "A,B", "The same, with commas between the names.");
        return new([one, several], parsed =>
        {
            string[] names = [.. (parsed.GetValue(one) ?? []).Concat(parsed.GetValue(several)?.Split(',') ?? []).Distinct()];
            return names.Length > 0 ? names : null;
        });
    }

    /// <summary>What an import or export leaves out; null: nothing.</summary>
    public static OptionSet<string[]?> Skip()
    {
        var skip = Value<string[]>("--skip", "OBJECT", "Leave this out or accept it, named as the check prints it. Repeatable.");
        return new([skip], parsed => parsed.GetValue(skip) is [_, ..] names ? names : null);
    }
}
