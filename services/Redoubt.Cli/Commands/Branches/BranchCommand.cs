using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Redoubt.CommandLine;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Toolchain;
using Spectre.Console;

namespace Redoubt.Cli.Commands.Branches;

/// <summary><c>./redoubt branch</c>.</summary>
internal static class BranchCommand
{
    public static Command Create() => new(
        "branch", $"{SharedVerbs.Summary("branch")}\n\nExample: ./redoubt branch create dev")
    {
        Make(), List(), Reset(), Update(), SetBackup(), Delete(), DetachCommand.Create(),
    };

    private static Command Make()
    {
        var (at, expires) = (SharedOptions.BranchPoint(), SharedOptions.Expires());
        var (maxSize, sleepAfter) = (SharedOptions.MaxSize(), SharedOptions.SleepAfter());
        var from = SharedOptions.Parent();
        var script = SharedOptions.Script().WithNote("- is standard input.");
        var database = SharedOptions.ScriptDatabase();
        var backup = SharedOptions.Backup();
        var start = Start();
        return OnOne(
            "create",
            $"{SharedVerbs.Summary("branch create")} It sleeps until a client connects.",
            "dev --at '30 seconds ago' --expires 7d",
            [from, at, expires, maxSize, sleepAfter, script, database, backup, start],
            parsed => new BranchRequest(BranchVerb.Create)
            {
                From = parsed.GetValue(from) is { } parent ? BranchOptions.RequireName(parent) : null,
                At = BranchOptions.ReadPoint(parsed.GetValue(at)),
                ExpiresAfterMs = BranchOptions.ReadDuration(parsed, expires),
                MaxBytes = BranchOptions.ReadSize(parsed.GetValue(maxSize)),
                SleepAfterMs = BranchOptions.ReadDuration(parsed, sleepAfter),
                Backup = parsed.GetValue(backup) ? true : null,
                ScriptDatabase = parsed.IsGiven(database) && !parsed.IsGiven(script)
                    ? throw new CliException("--script-database needs a script; name its file with --script.", CliException.WrongUsage)
                    : parsed.GetValue(database),
                Script = parsed.GetValue(script) is { } file ? ScriptFile.Read(file) : null,
            },
            (request, branch) => $"Created branch {branch.Name} from {branch.Parent} at {branch.Lsn}{Expiry(branch)}.{Backup(branch)}"
                + (request.Script is not null && branch.State == "sleeping" ? " Its script runs when the first client connects." : ""),
            start);
    }

    private static Command Reset()
    {
        var (at, start) = (SharedOptions.BranchPoint(), Start());
        return OnOne(
            "reset",
            SharedVerbs.Summary("branch reset"),
            "dev",
            [at, start],
            parsed => new BranchRequest(BranchVerb.Reset) { At = BranchOptions.ReadPoint(parsed.GetValue(at)) },
            (_, branch) => $"Reset branch {branch.Name} to {branch.Parent} at {branch.Lsn}{Expiry(branch)}.",
            start);
    }

    private static Command Update()
    {
        var (expires, maxSize, sleepAfter) = (SharedOptions.Expires(), SharedOptions.MaxSize(), SharedOptions.SleepAfter());
        var backup = new Option<string?>("--backup") { Description = SharedVerbs.Summary("branch backup") };
        backup.AcceptOnlyFromAmong("on", "off");
        Option[] options = [expires, maxSize, sleepAfter, backup];
        foreach (var option in options)
        {
            option.Description = option.Description!.Split(" (default: ")[0].TrimEnd('.') + ".";
        }

        return OnOne(
            "update",
            "Change a branch's expiry, size limit, idle time or backup. A new expiry counts from now.",
            "dev --expires 30d --max-size 20GiB",
            options,
            parsed => !options.Any(parsed.IsGiven)
                ? throw new CliException(
                    "Nothing is to be changed; give --expires, --max-size, --sleep-after or --backup.", CliException.WrongUsage)
                : new BranchRequest(BranchVerb.Update)
                {
                    ExpiresAfterMs = BranchOptions.ReadDuration(parsed, expires),
                    MaxBytes = BranchOptions.ReadSize(parsed.GetValue(maxSize)),
                    SleepAfterMs = BranchOptions.ReadDuration(parsed, sleepAfter),
                    Backup = parsed.GetValue(backup) is { } value ? value == "on" : null,
                },
            (_, branch) => $"Updated branch {branch.Name}; its size limit is {Size(branch.MaxBytes)}{Expiry(branch)}.{Backup(branch)}");
    }

    private static Command SetBackup()
    {
        var off = SharedOptions.BackupOff();
        return OnOne(
            "backup",
            SharedVerbs.Summary("branch backup"),
            "dev --off",
            [off],
            parsed => new BranchRequest(BranchVerb.Update) { Backup = !parsed.GetValue(off) },
            (request, branch) => $"The backup of branch {branch.Name} is {(request.Backup == true ? $"on.{Backup(branch)}" : "off.")}");
    }

    private static Command Delete() => OnOne(
        "delete",
        SharedVerbs.Summary("branch delete"),
        "dev",
        [],
        _ => new BranchRequest(BranchVerb.Delete),
        (_, branch) => $"Deleted branch {branch.Name}.");

    private static Command List()
    {
        var (name, dir, output) = (ClusterOptions.Name(), ClusterOptions.Dir(), ClusterOptions.Output());
        var command = new Command("list", $"{SharedVerbs.Summary("branch list")}\n\nExample: ./redoubt branch list -o json")
        {
            name, dir, output,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir);
            var answer = await BranchCalls.AskAsync(paths, new BranchRequest(BranchVerb.List), cancellation);
            if (answer.Notice is { } notice)
            {
                Console.Error.WriteLine(notice);
            }

            if (parsed.GetValue(output) == "json")
            {
                Console.WriteLine(JsonSerializer.Serialize(answer.Branches, ClusterSpec.Json));
            }
            else if (answer.Branches.Count == 0)
            {
                string cluster = ClusterSpec.Load(paths.Spec)!.Name;
                Console.WriteLine($"{cluster} has no branch; make one with ./redoubt branch create NAME {paths.Options(cluster)}");
            }
            else
            {
                AnsiConsole.Write(Table(answer.Branches, ClusterSpec.Load(paths.Spec)!.Postgres));
            }
        });
        return command;
    }

    private static Option<bool> Start() =>
        new("--start") { Description = "Start the branch now, and wait until its script has run. The exit status is 1 if that fails." };

    /// <summary>A command that changes one branch, and prints a sentence and the URI, or the branch as JSON.</summary>
    private static Command OnOne(
        string verb,
        string does,
        string example,
        Option[] options,
        Func<ParseResult, BranchRequest> read,
        Func<BranchRequest, ListedBranch, string> done,
        Option<bool>? start = null)
    {
        var (branch, name, dir, output) = (BranchOptions.Name(), ClusterOptions.Name(), ClusterOptions.Dir(), ClusterOptions.Output());
        var command = new Command(verb, $"{does}\n\nExample: ./redoubt branch {verb} {example}") { branch };
        Array.ForEach([.. options, name, dir, output], command.Add);
        command.SetAction(async (parsed, cancellation) =>
        {
            string named = BranchOptions.RequireName(parsed.GetValue(branch)!);
            var request = read(parsed) with { Name = named };
            var paths = ClusterOptions.Paths(parsed, name, dir, destructive: request.Verb is BranchVerb.Reset or BranchVerb.Delete);
            bool json = parsed.GetValue(output) == "json";
            var answer = await BranchCalls.AskAsync(paths, request, cancellation);
            if (answer.Notice is { } notice)
            {
                Console.Error.WriteLine(notice);
            }

            if (start is not null && parsed.GetValue(start))
            {
                answer = await BranchCalls.AskAsync(paths, new BranchRequest(BranchVerb.Start, named), cancellation);
            }

            var shown = answer.Branches[0];
            Console.WriteLine(json ? JsonSerializer.Serialize(shown, ClusterSpec.Json) : done(request, shown));
            if (!json && request.Verb is BranchVerb.Create or BranchVerb.Reset)
            {
                Console.WriteLine(shown.Uri);
            }
        });
        return command;
    }

    private static Table Table(IReadOnlyList<ListedBranch> branches, int postgres)
    {
        var table = new Table().RoundedBorder().Caption(CommandName.AsTyped("./redoubt uri --branch NAME prints a URI."));
        table.AddColumns("branch", "parent", "LSN", "state", "size", "limit", "expires (UTC)");
        bool hasBackups = branches.Any(branch => branch.Backup is not null);
        table.AddColumns(hasBackups ? ["backup"] : (string[])[]);
        foreach (var branch in branches)
        {
            string backup = branch.Backup is not { } shown ? "off" : $"{shown.State}{(shown.Message is null ? "" : ": ")}{shown.Message}";
            table.AddRow(
            [
                branch.Postgres > postgres ? $"{branch.Name} (PostgreSQL {branch.Postgres})" : branch.Name,
                branch.Parent,
                branch.Lsn,
                Markup.Escape(branch.Message is { } message ? $"{branch.State}: {CommandName.AsTyped(message)}" : branch.State),
                Size(branch.Bytes),
                Size(branch.MaxBytes),
                branch.Expires is { } time ? Readable(time) : "never",
                .. hasBackups ? [Markup.Escape(backup)] : (string[])[],
            ]);
        }

        return table;
    }

    private static string Expiry(ListedBranch branch) => branch.Expires is { } time ? $"; it expires at {Readable(time)} UTC" : "";

    private static string Backup(ListedBranch branch) => branch.Backup?.Url is { } url ? $" It is backed up to {url}." : "";

    private static string Readable(string time) => time[..19].Replace('T', ' ');

    private static string Size(long bytes) => bytes >= 1 << 30
        ? string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 30):0.#} GiB")
        : string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 20):0.#} MiB");
}
