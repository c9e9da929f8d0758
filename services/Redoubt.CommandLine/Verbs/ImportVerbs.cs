using System.CommandLine;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Postgres.Libpq;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.CommandLine.Verbs;

/// <summary>
/// The verbs <c>import</c> and <c>export</c>. The back end gets an order, and the other server's URI if an option has it. It returns the
/// status with which the agent has answered. The subcommands that follow <c>import start</c> serve an export too.
/// </summary>
internal abstract class ImportVerbs<TCall> : VerbSet
    where TCall : Call
{
    private readonly Option<string[]> _database =
        Value<string[]>("--database", "NAME", "Copy only this database, or several if repeated (default: all).");

    private readonly Option<string[]> _skip =
        Value<string[]>("--skip", "OBJECT", "Leave this out or accept it, named as the check prints it. Repeatable.");

    private readonly Option<bool> _physical =
        Flag("--physical", "Copy a base backup and follow the WAL. The source needs the cluster's major version.");

    private readonly Option<string?> _databases = Text("--databases", "A,B", "The same, with commas between the names.");
    private readonly Option<bool> _reverse = Flag("--reverse", "Keep the old server current, so that import rollback can go back.");

    protected ImportVerbs()
    {
        const string Source = "shop --from postgresql://admin@db.example.com/shop";
        Option[] scope = [_database, _databases, _skip];
        Add(Listing.Backup, "Move a running PostgreSQL server into a cluster", new Verb(
            "import",
            "Move a running PostgreSQL server into a cluster, with a short pause. The commands after start serve an export too.",
            "status shop",
            new Verb("check", "List every obstacle to an import, with its fix.", Source, [From, .. scope, _physical, Output()])
                .Runs<TCall>(RunCheckAsync),
            new Verb(
                "start", "Copy a running server into an empty cluster, which is created if it does not exist, and follow its changes.",
                Source, [From, .. scope, _physical])
                .Runs<TCall>(call => RunStartAsync(call, From, ImportDirection.Import)),
            new Verb("status", "Show the phase, progress, lag and time left of the import or export.", "shop -o json", Output())
                .Runs<TCall>(RunStatusAsync),
            new Verb("verify", "Compare every row while the source takes writes, and name those that differ.", "shop", Output())
                .Runs<TCall>(RunVerifyAsync),
            new Verb(
                "cutover", "Wait until the copy has caught up, verify it, and lock the source's writers out. Then the target takes writes.",
                "shop --reverse", _reverse, Address, _skip, Output())
                .Runs<TCall>(call => RunCutoverAsync(call, ImportGoal.Cutover)),
            new Verb(
                "rollback", "After cutover --reverse, cut over back to the old server, with all that was written since.",
                "shop", _skip, Output())
                .Runs<TCall>(call => RunCutoverAsync(call, ImportGoal.Rollback)),
            new Verb(
                "cancel", "End the import or export, and remove its slots and publications. Before the cutover, the copy is dropped.",
                "shop", Output())
                .Runs<TCall>(async call => call.Print(await CancelAsync(call)))));
        Add(Listing.Backup, "Copy a cluster into another PostgreSQL server", new Verb(
            "export",
            "Copy the cluster into another PostgreSQL server, which then follows its changes. Returns when the copy is under way; "
                + "import status, verify, cutover and cancel do the rest.",
            "shop --to postgresql://postgres@db.example.com/postgres",
            [To, .. scope, Address])
            .Runs<TCall>(call => RunStartAsync(call, To, ImportDirection.Export)));
    }

    protected Option<string?> From { get; } = Text("--from", "URI", $"The source, {UriArgument.Help}");

    protected Option<string?> To { get; } = Text("--to", "URI", $"The target, {UriArgument.Help}");

    protected Option<string?> Address { get; } = Text("--address", "HOST:PORT", "Where the other server reaches this cluster.");

    /// <summary>Merges the names from <c>--database</c> and <c>--databases</c>. Only <c>--database</c> takes a name with a comma.</summary>
    internal static string[] Databases(string[]? each, string? list) => [.. (each ?? []).Union(list?.Split(',') ?? [])];

    protected static Report Cancelled(ImportStatus status, string cluster, params string[] notes) =>
        new(status, [(status with { PauseMs = null }).Outcome(cluster), .. status.WarningLines(), .. notes]);

    protected abstract Task<ImportStatus> CheckAsync(TCall call, ImportOrder order, string? uri);

    /// <summary>Returns when the copy is under way, or is refused.</summary>
    protected abstract Task<(ImportStatus Status, string Cluster)> StartAsync(TCall call, ImportOrder order, string? uri);

    protected abstract Task<ImportStatus> StatusAsync(TCall call);

    protected abstract Task<ImportVerification> VerifyAsync(TCall call);

    /// <returns>Also the cluster's name, and its URI if it takes the writes now and the platform has one to show.</returns>
    protected abstract Task<(ImportStatus Status, string Cluster, string? Uri)> CutOverAsync(TCall call, ImportOrder order);

    protected abstract Task<Report> CancelAsync(TCall call);

    private static string? ReadUri(Call call, Option<string?> option) =>
        call.Value(option) is { } text ? OptionChecks.Parsing(() => ConninfoArgument.Read(text)) : null;

    private static void Warn(IEnumerable<string> lines) => Array.ForEach([.. lines], Console.Error.WriteLine);

    private async Task RunCheckAsync(TCall call)
    {
        var status = await CheckAsync(call, ReadOrder(call, ImportGoal.Check), ReadUri(call, From));
        call.Print(status.HasReached(ImportGoal.Check) == true
            ? new Report(status, [.. status.FindingLines(), status.Passed()])
            : new Report(status, [.. status.FindingLines()]) { Failure = new CliException(status.CheckFailure()) });
    }

    private async Task RunStartAsync(TCall call, Option<string?> server, ImportDirection direction)
    {
        var order = ReadOrder(call, ImportGoal.Follow) with { Direction = direction };
        var (status, cluster) = await StartAsync(call, order, ReadUri(call, server));
        if (status.HasReached(ImportGoal.Follow) != true)
        {
            // A long error is cut, and this one may list many findings.
            string[] lines = status.Failure().Split('\n');
            Warn(lines[..^1]);
            throw new CliException(lines[^1]);
        }

        Warn(status.FindingLines().Concat(status.WarningLines()));
        Console.WriteLine($"The {status.Title()} is under way. Watch it with {call.Advise("import status", cluster)}");
        Console.WriteLine($"Move the writers with {call.Advise("import cutover", cluster)}");
    }

    private async Task RunStatusAsync(TCall call)
    {
        var status = await StatusAsync(call);
        call.Print(new Report(status, [.. status.Page()]));
    }

    private async Task RunVerifyAsync(TCall call)
    {
        var result = await VerifyAsync(call);
        call.Print(result.IsEqual()
            ? new Report(result, result.Summary())
            : new Report(result, [.. result.Differences]) { Failure = new CliException(result.Failure()) });
    }

    private async Task RunCutoverAsync(TCall call, ImportGoal goal)
    {
        var order = ReadOrder(call, goal);
        if (order is { Reverse: false, ClusterAddress: not null })
        {
            throw CliException.Usage("--address is used only by --reverse", "add that, or leave it out.");
        }

        var (status, cluster, uri) = await CutOverAsync(call, order);
        call.Print(new Report(status, uri is null ? [status.Outcome(cluster)] : [status.Outcome(cluster), uri]));
        Warn(status.WarningLines());
    }

    private ImportOrder ReadOrder(Call call, ImportGoal goal)
    {
        string[] databases = Databases(call.Value(_database), call.Value(_databases));
        if (databases.Contains(""))
        {
            throw CliException.Usage("--databases has an empty name", "write names with commas between them.");
        }

        if (call.Value(_physical) && databases.Length > 0)
        {
            throw CliException.Usage("--physical copies all databases whole", "leave --database out.");
        }

        if (call.Value(Address) is { } address && !ImportSpec.IsAddress(address))
        {
            throw CliException.Usage("--address takes HOST:PORT, such as db.example.com:5432.");
        }

        return new ImportOrder
        {
            Id = Guid.NewGuid().ToString("N"),
            Request = Guid.NewGuid().ToString("N"),
            Goal = goal,
            Method = call.Value(_physical) ? ImportMethod.Physical : ImportMethod.Logical,
            Databases = databases.Length > 0 ? databases : null,
            Skip = call.Value(_skip) is [_, ..] skipped ? skipped : null,
            Reverse = call.Value(_reverse),
            ClusterAddress = call.Value(Address),
        };
    }
}
