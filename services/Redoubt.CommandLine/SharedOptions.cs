using System.CommandLine;
using Redoubt.Control.Imports;

namespace Redoubt.CommandLine;

/// <summary>The options that mean the same in both programs. Each call makes a new one.</summary>
internal static class SharedOptions
{
    /// <summary>Placeholder of a point in a cluster's history.</summary>
    public const string Point = "TIME|LSN|SNAPSHOT";

    public static Option<T> Cluster<T>() => Value<T>("--name", "NAME", "Cluster name.", "--cluster");

    /// <summary><c>-o</c> with the formats table, json and these.</summary>
    public static Option<string> Output(params string[] more)
    {
        string[] formats = ["table", "json", .. more];
        var option = Value<string>("--output", string.Join('|', formats), "Output format.", "-o");
        option.DefaultValueFactory = _ => "table";
        return option.AcceptOnlyFromAmong(formats);
    }

    public static Option<bool> Follow() => Flag("--follow", "Keep printing new lines until Ctrl-C.", "-f");

    public static Option<string?> Branch() => Text("--branch", "BRANCH", "Use this branch instead of the cluster.");

    public static Option<T> ConsolePort<T>() => Value<T>("--port", "PORT", "Port on 127.0.0.1 (default: any free one).");

    public static Option<string?> Successor() => Text("--to", "REPLICA", "Replica to promote (default: the one with the least lag).");

    public static Option<bool> ForcePromotion() =>
        Flag("--force", "Promote with the WAL replayed so far, even if the archive is unreadable or superseded. The rest is lost.");

    public static Option<bool> ForceDemotion() =>
        Flag("--force", "Accept other pg_hba rules, waiting change streams, lost slots and empty unlogged tables.");

    public static Option<string?> NewCluster() => Text("--as", "NEW", "Name of the new cluster.");

    public static Option<bool> InPlace() => Flag("--in-place", "Restore the cluster itself. Its current state is kept, for an undo.");

    public static Option<string?> ToLsn() => Text("--to-lsn", "LSN", "Recovery target LSN, such as 0/1A2B3C4.");

    public static Option<string?> ToTime() =>
        Text("--to-time", "TIME", "Recovery target time, such as '2026-03-01 12:30:00+01' (UTC without a zone) or '10 minutes ago'.");

    public static Option<string?> Parent() => Text("--from", "BRANCH", "Parent branch (default: the cluster).");

    public static Option<string?> BranchPoint() =>
        Text("--at", Point, "The parent's state to start from, such as '30 seconds ago' (default: now).");

    public static Option<string?> Expires() =>
        Text("--expires", "DURATION", "Delete the branch after this time, such as 7d or 12h, or never (default: never).");

    public static Option<string?> MaxSize() =>
        Text("--max-size", "SIZE", "Limit of what the branch adds to one storage copy, such as 500MiB (default: 10GiB).");

    public static Option<string?> SleepAfter() =>
        Text("--sleep-after", "DURATION", "Stop the branch's PostgreSQL after this idle time, or never (default: 5m).");

    public static Option<string?> Script() =>
        Text("--script", "FILE", "SQL that runs once before any client gets in, such as for masking.");

    public static Option<string?> ScriptDatabase() =>
        Text("--script-database", "NAME", "Database in which the script runs (default: the application's, else postgres).");

    public static Option<bool> Backup() => Flag("--backup", "Archive the branch beside the cluster, which needs an archive.");

    public static Option<bool> BackupOff() => Flag("--off", "Turn the backup off.");

    public static Option<T> SnapshotTables<T>() =>
        Value<T>("--tables", "A,B", "Only these tables, named as in SQL (default: all of the stream's).");

    public static Option<string?> Source() => Text("--from", "URI", $"The source, {UriArgument.Help}");

    public static Option<string?> Target() => Text("--to", "URI", $"The target, {UriArgument.Help}");

    public static Option<bool> Physical() =>
        Flag("--physical", "Copy a base backup and follow the WAL. The source needs the cluster's major version.");

    public static Option<bool> Reverse() => Flag("--reverse", "Keep the old server current, so that import rollback can go back.");

    public static Option<string?> Address() => Text("--address", "HOST:PORT", "Where the other server reaches this cluster.");

    public static Option<T> NewVersion<T>() => Value<T>("--postgres", "MAJOR", "The new major version of PostgreSQL, such as 18.");

    public static Option<string?> Rehearse() =>
        Text("--rehearse", "BRANCH", "Only create this branch with the new version, to test against.");

    public static Option<bool> Rollback() => Flag("--rollback", "Return to the version and the data from before the last upgrade.");

    public static Option<bool> ForceUpgrade() =>
        Flag("--force", "Consent to what the upgrade cannot carry over, or to losing the commits that the rollback undoes.");

    public static Option<bool> Flag(string name, string description, params string[] aliases) =>
        new(name, aliases) { Description = description };

    public static Option<string?> Text(string name, string placeholder, string description) =>
        Value<string?>(name, placeholder, description);

    public static Option<T> Value<T>(string name, string placeholder, string description, params string[] aliases) =>
        new(name, aliases) { Description = description, HelpName = placeholder };

    /// <summary>Adds a sentence that holds on one platform only.</summary>
    public static Option<T> WithNote<T>(this Option<T> option, string sentence)
    {
        option.Description += $" {sentence}";
        return option;
    }

    public static Option<T> AsRequired<T>(this Option<T> option)
    {
        option.Required = true;
        return option;
    }
}
