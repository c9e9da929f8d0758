using System.Diagnostics;
using Npgsql;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Volume;
using Redoubt.Control.Imports;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Physical;
using Redoubt.Postgres.Queries;
using Redoubt.Processes;
using static Redoubt.Orchestration.Imports.PhysicalImport;

namespace Redoubt.Compute.Physical;

/// <summary>
/// Tracks the order (the user's request) for a physical import and reports on it, for as long as the agent runs. A <see
/// cref="PhysicalRun"/> does the import before PostgreSQL starts. Once PostgreSQL runs, this class only checks sources, and reports a
/// finished import.
/// </summary>
internal sealed class PhysicalOrders(
    ComputeOptions options, OsAccount account, ServerStatus status, Action<ImportReport?> publish, ILogger logger)
{
    private const string NotVerified = "A physical import has no rows to compare, because it copies pages and WAL and verifies their "
        + "checksums; after the cutover, pg_amcheck checks the cluster.";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200), LoginInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);
    private readonly ScratchDatabase _scratch = new(options, account);
    private PhysicalRecord? _record;
    private ImportReport? _shown;

    /// <summary>When the check at the start of the import last failed to reach the source; null if the refusal has another cause.</summary>
    private long? _loginFailedAt;

    /// <summary>The order as last read; null if there is none, or it is for another method.</summary>
    public ImportOrder? Order { get; private set; }

    /// <summary>The last check of this order's id.</summary>
    public PhysicalCheck? Check { get; private set; }

    /// <summary>Whether the source has passed its check for the current request.</summary>
    public bool IsChecked { get; set; }

    /// <summary>
    /// Why the current request is refused; null if it is not. Without a reason that was set, the order itself is validated.
    /// </summary>
    public string? Refusal
    {
        get => field ?? Order switch
        {
            { Databases: [_, ..] } => "A physical import copies all databases; name none.",
            { Direction: ImportDirection.Export } => "An export is always logical; leave the method out.",
            { Goal: ImportGoal.Rollback } or { Goal: ImportGoal.Cutover, Reverse: true } =>
                "A physical import has no reverse replication; cut over without it, and use export to move the data back.",
            { Goal: ImportGoal.Cutover, RefusedRequest: { } refused } when refused == Order.Request =>
                "The cutover was refused before the primary restarted; cut over again.",
            _ => null,
        };
        set
        {
            field = value;
            _loginFailedAt = null;
        }
    }

    /// <summary>
    /// Whether the refusal stands. One from a failed login expires, so that the start is tried again: an earlier agent may have begun the
    /// import, and left a slot on the source.
    /// </summary>
    public bool IsRefused => Refusal is not null && !(_loginFailedAt is { } at && Stopwatch.GetElapsedTime(at) > LoginInterval);

    /// <summary>Why the import cannot go on.</summary>
    public string? Failure { get; set; }

    /// <summary>The error that is being retried.</summary>
    public string? Problem { get; set; }

    public bool IsSlotDropped { get; set; }

    /// <summary>Whether the source is known to have had the import's slot.</summary>
    public bool HasBegun { get; set; }

    /// <summary>Measures the cutover's downtime, from when the source's writers are stopped until PostgreSQL is ready.</summary>
    public Stopwatch? Pause { get; set; }

    /// <summary>
    /// Whether an opened volume needs a <see cref="PhysicalRun"/> before PostgreSQL can start on it. An existing volume does if its import
    /// is unfinished. A new one does for any order but a mere check or a finished cancellation.
    /// </summary>
    public bool IsDue(OpenedVolume volume) => !volume.IsNew ? IsOwnUnfinished
        : Read() is { Goal: not ImportGoal.Check } order && !(order.Goal == ImportGoal.Cancel && IsSlotDropped);

    /// <summary>Whether a bootstrap must make way for a <see cref="PhysicalRun"/>.</summary>
    /// <exception cref="ConfigurationException">The volume is a copy of one that had not been cut over.</exception>
    public bool IsUnfinished(BootstrapData data)
    {
        _record = PhysicalRecord.Find(data.Files);
        if (_record is { Stage: Stage.Following } && !IsOwnUnfinished)
        {
            throw new ConfigurationException("This copy is of a point before the cutover of a physical import; choose a later point.");
        }

        return IsOwnUnfinished;
    }

    /// <summary>
    /// Forgets the volume's record when a run has ended. The next bootstrap reads it again to see whether another run is due.
    /// </summary>
    public void RunEnded() => _record = null;

    /// <summary>Reads the order again, and forgets the answers to an earlier one.</summary>
    public ImportOrder? Read()
    {
        ImportOrder? order;
        try
        {
            order = options.Import.ReadOrder() is { Method: ImportMethod.Physical } physical ? physical : null;
        }
        catch (FormatException)
        {
            return Order; // the last good one stays in force
        }

        if ((order?.Id, order?.Request, order?.Goal) != (Order?.Id, Order?.Request, Order?.Goal))
        {
            IsChecked = IsSlotDropped = false;
            Refusal = null;
        }

        if (order?.Id != Order?.Id)
        {
            Check = null;
            Failure = Problem = null;
        }

        return Order = order;
    }

    /// <summary>The source as the URI names it now.</summary>
    /// <exception cref="CliException">There is no URI.</exception>
    /// <exception cref="FormatException">The file holds something else.</exception>
    public PhysicalSource Source() => new(options.Import.ReadUri() ?? throw NoUri(), options.Volume);

    /// <summary>Checks the source, and sets <see cref="IsChecked"/> or a <see cref="Refusal"/>.</summary>
    /// <param name="isStart">Whether the copy follows this check. If an earlier agent has begun the copy, findings do not refuse it here;
    /// they refuse only the cutover.</param>
    public async Task CheckAsync(bool isStart, CancellationToken cancellation)
    {
        if (isStart && !HasText(options.Import.UriFile))
        {
            throw NoUri(); // no refusal: a Secret may come late
        }

        Problem = isStart ? null : Problem;
        string parameters = File.Exists(options.ParametersFile) ? await File.ReadAllTextAsync(options.ParametersFile, cancellation) : "";
        var target = new PhysicalTarget((int)options.PgVersion, _scratch.AskAsync)
        {
            Parameters = ParametersFile.Read(parameters).Parameters,
            SetsSuperuserPassword = HasText(options.SuperuserPasswordFile),
            AppRole = HasText(options.AppPasswordFile) ? options.AppUser : null,
            AppDatabase = options.AppDatabase,
        };
        try
        {
            Check = await PhysicalCheck.RunAsync(Source(), target, cancellation);
            HasBegun |= Check.HasBegun;
            bool isResumed = isStart && Check.HasBegun;
            Refusal = !isResumed && Check.Findings is [{ Blocks: true } first, ..] ? $"{first.Problem} {first.Fix}" : null;
        }
        catch (Exception e) when (e is CliException or FormatException or Postgres.PostgresException)
        {
            Check = null;
            Refusal = e.Message;
            _loginFailedAt = isStart ? Stopwatch.GetTimestamp() : null;
        }

        IsChecked = Refusal is null;

        static bool HasText(string? file) => file is not null && new FileInfo(file) is { Exists: true, Length: > 0 };
    }

    /// <summary>Builds a report with a phase, and with the members that are the same in all phases.</summary>
    public ImportReport Report(string phase, string? message = null) => new()
    {
        Id = Order?.Id ?? "",
        Request = Order?.Request,
        Phase = phase,
        Server = ServerName(),
        Message = message,
        Refusal = Refusal,
        Problem = Failure ?? Problem,
        Findings = Check?.Findings,
        Databases = Check?.Databases,
        Verification = Order?.VerifyRequest is { } asked ? new ImportVerification { Request = asked, Problem = NotVerified } : null,
    };

    /// <summary>Shows the report of a <see cref="PhysicalRun"/>, also as the agent's state.</summary>
    public void ShowRunning(ImportReport report)
    {
        status.Set(
            ProcessStates.AwaitingCutover,
            Order is null || report.Phase == ImportPhases.Cancelled
                ? "the physical import has ended before its cutover, and has left no usable database; delete the cluster"
                : "PostgreSQL starts at the cutover of the physical import");
        Show(Order is null ? null : report);
    }

    /// <summary>Reports that the import was completed, but storage has since been put back to a state before the cutover.</summary>
    public void ShowRewound()
    {
        const string Why = "storage is from before the cutover of the physical import, which does not run again; "
            + "put back later disks, restore from the archive, or import into a new cluster";
        status.Set(ProcessStates.Failed, Why);
        Show(Report(ImportPhases.Complete) with { Warnings = [$"The cluster's {Why}."] });
    }

    /// <summary>Answers the orders for a physical import while PostgreSQL runs.</summary>
    public async Task AnswerAsync(AgentLogin login, CancellationToken cancellation)
    {
        if (Pause is { IsRunning: true })
        {
            Pause.Stop();
            await CommitNothingAsync(login, cancellation);
        }

        var watch = new SourceWatch(Source);
        ImportFinding[] occupied = [];
        for (; options.Import.OrderFile is not null; await Cadence.WaitAsync(Order is null ? IdleInterval : PollInterval, cancellation))
        {
            if (Read() is { Goal: ImportGoal.Check } && !IsChecked && Refusal is null)
            {
                Show(Report(ImportPhases.Checking));
                await CheckAsync(isStart: false, cancellation);
                string? problem = Check is null ? null : await OccupiedAsync(login, cancellation); // a failed check is told first
                occupied = problem is null ? [] : [new(true, problem, "Import into a new cluster.")];
                Refusal = occupied is [var one] ? $"{one.Problem} {one.Fix}" : Refusal;
            }

            // The source is watched only if the cutover's notice announces that. After a cutover by release 0.3.0 it simply stays closed.
            if (Order is not null && _record?.OrderId == Order.Id && _record.Warnings?.Any(ClosedSource.IsAnnouncedIn) == true)
            {
                await watch.LookAsync(Order, cancellation);
            }

            Show(Order switch
            {
                null => null,
                { Goal: ImportGoal.Check } => Report(Refusal is null ? ImportPhases.Checked : ImportPhases.Refused) with
                {
                    Findings = [.. occupied, .. Check?.Findings ?? []],
                    BytesTotal = Check?.Bytes,
                },
                _ when _record?.OrderId == Order.Id => Report(ImportPhases.Complete) with
                {
                    Findings = null,
                    Problem = null,
                    Warnings = [.. _record!.Warnings ?? [], .. watch.Warnings],
                    PauseMs = Pause?.ElapsedMilliseconds,
                },
                { Goal: ImportGoal.Cancel } => Report(ImportPhases.Cancelled) with { Problem = null },
                _ => Report(ImportPhases.Refused) with
                {
                    Refusal = "A physical import needs a cluster that has never had a database; create a new cluster for it.",
                },
            });
        }
    }

    /// <summary>Whether the record is of an unfinished import into this very volume, as opposed to one inherited by a copy.</summary>
    private bool IsOwnUnfinished => _record is { Stage: not Stage.Complete } && _record.Volume == options.Volume;

    private static CliException NoUri() => new("The source's URI is missing", "provide it.");

    /// <summary>
    /// Commits an empty transaction, so that times after the cutover can be restored. PITR stops at the last commit up to a time, and
    /// without this one that would be a commit of the source, before the cutover.
    /// </summary>
    private async Task CommitNothingAsync(AgentLogin login, CancellationToken cancellation)
    {
        try
        {
            await using var session = await login.OpenAsync(cancellation);
            _ = await session.TextsAsync("SELECT pg_current_xact_id()::text", cancellation);
        }
        catch (Exception e) when (e is NpgsqlException or LockedOutException)
        {
            logger.PhysicalProblem($"No time before the cluster's first commit can be restored ({e.Message}).");
        }
    }

    /// <summary>
    /// Returns a message if the cluster is not empty, and null if it is. The import replaces the whole volume, so anything that a user has
    /// created would be lost.
    /// </summary>
    private async Task<string?> OccupiedAsync(AgentLogin login, CancellationToken cancellation)
    {
        try
        {
            await using var first = await login.OpenAsync(cancellation);

            // OID 4 is template0, which allows no connections.
            foreach (string database in await first.TextsAsync("SELECT datname::text FROM pg_database WHERE oid <> 4", cancellation))
            {
                await using var session = await login.OpenInAsync(database, cancellation);
                if (await Emptiness.FirstObjectAsync(session, cancellation) is { } name)
                {
                    return $"The cluster is not empty: database \"{database}\" has {name}.";
                }
            }

            return null;
        }
        catch (Exception e) when (e is NpgsqlException or LockedOutException)
        {
            return $"It is unknown whether the cluster is empty ({e.Message}).";
        }
    }

    private void Show(ImportReport? report)
    {
        if (report is not null && report.Phase != _shown?.Phase)
        {
            logger.PhysicalPhase(report.Server, report.Phase);
        }

        if ((report?.Problem ?? report?.Refusal) is { } problem && problem != (_shown?.Problem ?? _shown?.Refusal))
        {
            logger.PhysicalProblem(problem);
        }

        // Null is published only to remove this object's own report, never that of a logical import.
        if (report is not null || _shown is not null)
        {
            publish(_shown = report);
        }
    }

    private string? ServerName()
    {
        try
        {
            return options.Import.ReadUri()?.ToString();
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
