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
/// Tracks the order for a physical import and reports on it, for as long as the agent runs. A <see cref="PhysicalRun"/> does the import
/// before PostgreSQL starts. Once PostgreSQL runs, there is only a check to do, or an end to report.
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
    private long? _loginFailedAt;

    /// <summary>The order as last read; null if there is none, or it is for another method.</summary>
    public ImportOrder? Order { get; private set; }

    /// <summary>The last check of this order's id.</summary>
    public PhysicalCheck? Check { get; private set; }

    public bool IsChecked { get; set; }

    /// <summary>Why the present request is refused.</summary>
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

    /// <summary>A start is tried again after a failed login: an earlier agent may have begun it, and left a slot.</summary>
    public bool IsRefused => Refusal is not null && !(_loginFailedAt is { } at && Stopwatch.GetElapsedTime(at) > LoginInterval);

    /// <summary>Why the import cannot go on.</summary>
    public string? Failure { get; set; }

    /// <summary>The error that is being retried.</summary>
    public string? Problem { get; set; }

    public bool IsSlotDropped { get; set; }

    /// <summary>Whether the source is known to have had the import's slot.</summary>
    public bool HasBegun { get; set; }

    /// <summary>Runs from when the source's writers are stopped until PostgreSQL is ready.</summary>
    public Stopwatch? Pause { get; set; }

    /// <summary>Whether an opened volume needs a <see cref="PhysicalRun"/> before PostgreSQL can start on it.</summary>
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

    /// <summary>A run has ended, and the next bootstrap finds out whether another one is due.</summary>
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
    /// <param name="isStart">The copy comes next. If an earlier agent has begun it, obstacles only refuse the cutover.</param>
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

    /// <summary>The members of a report that do not depend on the phase.</summary>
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

    /// <summary>Shows that the import has ended, and that the volume has gone back to before that.</summary>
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

            // The source of a cutover of release 0.3.0 stays closed, as its notice says.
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

    private bool IsOwnUnfinished => _record is { Stage: not Stage.Complete } && _record.Volume == options.Volume;

    private static CliException NoUri() => new("The source's URI is missing", "provide it.");

    /// <summary>Commits an empty transaction. PITR stops at the last commit up to a time, and the source's is before the cutover.</summary>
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

    /// <summary>The import replaces the whole volume, so anything that a user has created would be lost.</summary>
    private async Task<string?> OccupiedAsync(AgentLogin login, CancellationToken cancellation)
    {
        try
        {
            await using var first = await login.OpenAsync(cancellation);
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

        // The report on a logical import is not ours to remove.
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
