using System.Diagnostics;
using System.Security.Cryptography;
using Redoubt.Control.Imports;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Servers;
using Redoubt.Orchestration;
using Redoubt.Postgres.Queries;
using Redoubt.Processes;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>Runs the steps of <see cref="Orchestration.Imports.LogicalImport"/>, and holds the state that a restart may lose.</summary>
internal sealed class ImportSteps : IPlatform<View, Step>
{
    /// <summary>A database whose turn comes later is checked again before its tables are published.</summary>
    private static readonly TimeSpan CheckValidFor = TimeSpan.FromMinutes(1);

    /// <summary>A failed copy keeps its slot for as long as its rows took, up to this. It can resume without them meanwhile.</summary>
    private static readonly TimeSpan LongestHold = TimeSpan.FromHours(1);

    private readonly ImportRun _run;
    private readonly DatabaseCopy _copy;
    private readonly Unreplicated _unreplicated;
    private readonly Cutover _cutover;
    private CheckResult? _check;
    private long _checkedAt;
    private string? _checked;
    private string? _prepared;
    private string? _drained;
    private (string Request, string Reason)? _refusal;
    private ImportFailure? _failure;
    private TimeSpan _copyTook = LongestHold;
    private ImportOrder _order;

    public ImportSteps(ImportRun run)
    {
        (_run, _order, _unreplicated) = (run, run.Order, new Unreplicated(run));
        (Access, Comparison) = (new AccessCopy(run), new Comparison(run));
        _copy = new DatabaseCopy(run, _unreplicated, Access);
        _cutover = new Cutover(run, Comparison, _unreplicated, Access);
    }

    public AccessCopy Access { get; }

    public Comparison Comparison { get; }

    /// <summary>How many steps have succeeded.</summary>
    public int Done { get; private set; }

    /// <summary>Whether the import fails if the present step keeps failing.</summary>
    public bool CanFail => Current is Step.CopyRoles or Step.Claim or Step.CopyRows or Step.BuildIndexes or Step.Subscribe;

    /// <summary>The step that runs, or that has failed; null while there is none.</summary>
    public Step? Current { get; private set; }

    /// <summary>Whether an error of the present step refuses the latest request.</summary>
    public bool CanRefuse => Current is Step.Check or Step.Prepare or Step.RecordLock or Step.Lock or Step.Drain;

    /// <summary>The databases that would move, by the last check.</summary>
    public IReadOnlyList<string>? CheckedDatabases => _check?.Databases;

    private string Request => ImportRun.RequestOf(_order);

    public View ViewOf(ImportOrder order)
    {
        var record = _run.Record;
        string request = ImportRun.RequestOf(order);
        return new View(order.Goal, record.Stage)
        {
            Next = _run.Next?.Copy ?? Copy.Subscribed,
            HasRoles = record.HasRoles,
            ClusterIsSource = record.ClusterIsSource,
            IsReversed = record.IsReversed,
            HasReverse = record.HasReverse,
            IsRefused = RefusalOf(order) is not null,
            HasFailure = record.Failure is not null,
            IsFailed = record.Failure?.Request == request,
            HasNewSkips = LateSkips.NewAmong(order.Skip, record).Length > 0,
            IsVerifyDue = order.VerifyRequest is { } asked && asked != record.Verification?.Request,
            IsChecked = _checked == request,
            IsPrepared = _prepared == request,
            IsDrained = _drained == request,
            IsRewound = _run.Rewound is not null,
            IsAbandoned = _run.Rewound?.IsAbandoned == true,
        };
    }

    public string? RefusalOf(ImportOrder order) => ImportRun.RequestOf(order) switch
    {
        var request when _refusal?.Request == request => _refusal.Value.Reason,
        var request when _run.Record.Refused == request => _run.Record.Refusal,
        _ => null,
    };

    /// <summary>Refuses the latest request. The next save records that.</summary>
    public void Refuse(string reason) => _refusal = (Request, reason);

    /// <summary>Stops the copy until the next request. The next save records that.</summary>
    public void Fail(string reason) => _failure = new(
        reason, Request, (DateTimeOffset.UtcNow + (_copyTook < LongestHold ? _copyTook : LongestHold)).ToUnixTimeMilliseconds());

    /// <summary>Lets a refused start be checked again, after the URI has changed.</summary>
    public void ForgetCheck() => (_checked, _refusal) = (null, _run.Record.Stage == Stage.None ? null : _refusal);

    public async Task<View> ObserveAsync(CancellationToken cancellation)
    {
        _order = _run.Order;
        Current = null;
        if (_refusal is var (request, reason) && _run.Record is { Stage: not Stage.None } record && record.Refused != request)
        {
            (record.Refused, record.Refusal) = (request, reason);
            await _run.SaveAsync(cancellation);
        }

        if (_failure is not null)
        {
            _run.Record.Failure = _failure;
            await _run.SaveAsync(cancellation);
            _failure = null;
        }

        _run.Skips = new Skips(_run.Record.Stage == Stage.None ? _order.Skip ?? [] : _run.Record.Skip ?? []);
        return ViewOf(_order);
    }

    public async Task DoAsync(Step step, CancellationToken cancellation)
    {
        Current = step;
        await (step switch
        {
            Step.Check => CheckAsync(cancellation),
            Step.Begin => BeginAsync(cancellation),
            Step.RecordSkips => LateSkips.RecordAsync(_run, LateSkips.NewAmong(_order.Skip, _run.Record), Request, cancellation),
            Step.Resume => ResumeAsync(cancellation),
            Step.CopyRoles => CopyRolesAsync(cancellation),
            Step.Claim => _copy.ClaimAsync(_run.Next!, cancellation),
            Step.CopyRows => CopyRowsAsync(_run.Next!, cancellation),
            Step.BuildIndexes => _copy.BuildIndexesAsync(_run.Next!, cancellation),
            Step.Subscribe => _copy.SubscribeAsync(_run.Next!, cancellation),
            Step.RecordFollowing => _run.SaveAsync(Stage.Following, cancellation),
            Step.Verify => Comparison.VerifyAsync(cancellation),
            Step.Prepare => PrepareAsync(cancellation),
            Step.RecordLock => _cutover.RecordLockAsync(cancellation),
            Step.Lock => _cutover.LockAsync(cancellation),
            Step.Drain => _cutover.DrainAsync(cancellation),
            Step.Unlock => _cutover.UnlockAsync(cancellation),
            Step.RemoveReverse => _cutover.RemoveReverseAsync(cancellation),
            Step.RecordSwitch => _run.SaveAsync(Stage.Switched, cancellation),
            Step.Open => _cutover.OpenAsync(cancellation),
            Step.ReleaseSource => _cutover.ReleaseSourceAsync(cancellation),
            Step.Reverse => _cutover.ReverseAsync(cancellation),
            Step.RecordCancel => RecordCancelAsync(cancellation),
            Step.ClearTarget => ClearTargetAsync(cancellation),
            Step.ClearSource => ClearSourceAsync(cancellation),
            Step.RecordCancelled => _run.SaveAsync(Stage.Cancelled, cancellation),
            Step.Abandon => _run.Rewound!.AbandonAsync(cancellation),
            _ => throw new UnreachableException(),
        });

        // A preparation and a drain are valid only for the very next step.
        _prepared = step == Step.Prepare ? Request : null;
        _drained = step == Step.Drain ? Request : null;
        _run.Problem = null;
        Done++;
    }

    /// <summary>Forgets the preparation and the drain, which must be repeated after an error.</summary>
    public void Interrupt() => (_prepared, _drained) = (null, null);

    private static ImportFinding Finding(Obstacle obstacle, bool reverse) => new(
        obstacle.Severity == Severity.Blocker || (reverse && obstacle.Severity == Severity.ReverseBlocker),
        obstacle.Sentence, obstacle.Advice)
    {
        Skip = obstacle.Skip,
    };

    private static void RequireNoObstacle(IReadOnlyList<ImportFinding> findings)
    {
        if (findings.Where(finding => finding.Blocks).ToList() is [var first, ..] all)
        {
            throw new CliException(
                $"{first.Problem} {first.Fix}{(all.Count > 1 ? $" The check names {Plural.Of(all.Count - 1, "other obstacle")}." : "")}");
        }
    }

    private async Task<CheckResult> RunCheckAsync(IReadOnlyList<string> databases, bool reverse, CancellationToken cancellation)
    {
        if (_order.ClusterAddress is null && (reverse || _run.Record.ClusterIsSource) && _order.Goal != ImportGoal.Check)
        {
            throw Publisher.NoAddress();
        }

        var request = new CheckRequest(_run.Source.Server, _run.Target.Server)
        {
            Databases = databases,
            Export = _run.Record.ClusterIsSource,
            Started = _run.Record.Stage != Stage.None,
            RaisesLimits = _order.Goal == ImportGoal.Check,
        };
        var result = await Preflight.RunAsync(request, cancellation);
        var obstacles = request.Started ? result.Obstacles : await new Rehearsal(_run).RunAsync(result, cancellation);
        RequireNoObstacle(_run.Findings = [.. obstacles.Select(obstacle => Finding(obstacle, reverse))]);
        return result with { Obstacles = obstacles };
    }

    private async Task CheckAsync(CancellationToken cancellation)
    {
        _run.Message = "Checking the source and the target.";
        _run.Findings = null;
        if ((await _run.Host.DumpAsync(["--version"], null, cancellation)).Status != 0)
        {
            throw new CliException("This cluster's PostgreSQL has no pg_dump", "run it on a build that has the client programs.");
        }

        _check = await RunCheckAsync(_order.Databases ?? [], _order.Reverse, cancellation);
        (_checked, _checkedAt) = (Request, Stopwatch.GetTimestamp());
    }

    private async Task BeginAsync(CancellationToken cancellation)
    {
        string name = $"{Endpoint.ApplicationName}_{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        _run.Record.Databases =
            [.. _check!.Databases.Select((database, i) =>
                new DatabaseRecord { Name = database, Prefix = FormattableString.Invariant($"{name}_{i}_") })];
        _run.Record.BytesTotal = 0;
        foreach (string database in _check.Databases)
        {
            _run.Record.BytesTotal += await _run.Source.Server.InSessionAsync(
                database,
                source => source.ScalarAsync<long>(
                    $"SELECT coalesce(sum(pg_table_size(c.oid)), 0)::bigint FROM {Scope.Relations} WHERE {Scope.ReplicatedTable}",
                    cancellation),
                cancellation);
        }

        _run.Require([.. _check.Obstacles.Where(obstacle => obstacle.IsConsent)]);
        await _run.ForgetDigestsAsync(cancellation);
        await _run.SaveAsync(Stage.Copying, cancellation);
    }

    /// <summary>Resumes a failed copy. A database whose slot is gone is copied again.</summary>
    private async Task ResumeAsync(CancellationToken cancellation)
    {
        _run.Message = "Resuming the copy.";
        foreach (var database in _run.Record.Databases)
        {
            database.Copy = await Publisher.IsLostAsync(_run, database, cancellation) ? Copy.Claimed : database.Copy;
        }

        // With no copy time, a repeated failure drops the slot at once, so that the next attempt sees corrections on the source.
        _run.Record.Failure = null;
        _checkedAt = 0;
        _copyTook = TimeSpan.Zero;
        await _run.SaveAsync(Stage.Copying, cancellation);
    }

    private async Task CopyRolesAsync(CancellationToken cancellation)
    {
        _run.Message = "Copying the roles.";
        await Access.RunAsync([], isFinal: false, cancellation);
        _run.Record.HasRoles = true;
        await _run.SaveAsync(cancellation);
    }

    private async Task CopyRowsAsync(DatabaseRecord database, CancellationToken cancellation)
    {
        if (_checkedAt == 0 || Stopwatch.GetElapsedTime(_checkedAt) > CheckValidFor)
        {
            _run.Message = $"Checking database \"{database.Name}\" again.";
            if (_run.Target.Uri?.Database == database.Name)
            {
                await Subscriber.RemoveAsync(_run.Target, database, cancellation);
                await _copy.DropAsync(database, cancellation); // the check connects to it, and an earlier attempt may have left none
            }

            await RunCheckAsync([database.Name], reverse: false, cancellation);
        }

        long began = Stopwatch.GetTimestamp();
        await _copy.CopyRowsAsync(database, cancellation);
        _copyTook = Stopwatch.GetElapsedTime(began);
    }

    private async Task PrepareAsync(CancellationToken cancellation)
    {
        bool reverse = _order.Reverse && !_run.Record.IsReversed;
        if (reverse)
        {
            _run.Message = "Checking the reverse direction.";
            await RunCheckAsync([.. _run.Record.Databases.Select(database => database.Name)], reverse, cancellation);
        }

        await RequireConsentsAsync(cancellation);
        await _cutover.PrepareAsync(reverse, cancellation);
    }

    /// <summary>Asks for the consents to what the source has gained since the start.</summary>
    private async Task RequireConsentsAsync(CancellationToken cancellation)
    {
        var (source, skips) = (_run.Source.Server, _run.Skips);
        string[] names = [.. _run.Record.Databases.Select(database => database.Name)];
        var others = _order.Databases is null or [] ? await Emptiness.OthersAsync(source, names, cancellation) : [];
        var found = others.ConvertAll<Obstacle?>(name => Consents.Ask(
            skips, Consents.Database + name, "database", null,
            $"Database \"{name}\" was created or filled after the start, and stays on the source.", "Copy it with pg_dump."));
        int major = await _run.Target.Server.InSessionAsync(null, target => Task.FromResult(target.PostgreSqlVersion.Major), cancellation);
        foreach (string name in names)
        {
            found.Add(await source.InSessionAsync(name, s => DatabaseChecks.TextAsync(s, major, skips, cancellation), cancellation));
        }

        _run.Require([.. found.OfType<Obstacle>()]);
    }

    private async Task RecordCancelAsync(CancellationToken cancellation)
    {
        await Fallback.CatchUpAsync(_run, Comparison, _unreplicated, enables: false, cancellation);
        await _run.SaveAsync(Stage.Cancelling, cancellation);
    }

    /// <summary>After a cutover the target is the old server. It keeps its data, and stays locked: the cluster has the writers.</summary>
    private async Task ClearTargetAsync(CancellationToken cancellation)
    {
        _run.Message = "Cleaning up the target.";
        foreach (var database in _run.Record.Databases.Where(database => database.Copy != Copy.New))
        {
            await Subscriber.RemoveAsync(_run.Target, database, cancellation);
            if (!_run.Record.IsReversed)
            {
                await Publisher.RemoveAsync(_run.Target, database, cancellation); // a reverse slot prevents the drop
                if (await _copy.IsInUseAsync(database, cancellation))
                {
                    continue;
                }

                await _copy.DropAsync(database, cancellation);
                database.Copy = Copy.New;
                await _run.SaveAsync(cancellation);
            }
            else if (await _run.Target.OpenIfThereAsync(database.Name, cancellation) is { } target)
            {
                await using (target)
                {
                    foreach (string statement in Holds.Release(database.Holds))
                    {
                        await target.TryAsync(statement, cancellation);
                    }
                }
            }
        }

        if (!_run.Record.IsReversed)
        {
            var kept = _run.Record.Databases.FindAll(database => database.Copy != Copy.New);
            _run.Record.Warnings = [];
            kept.ForEach(database => _run.Warn($"Database \"{database.Name}\" of the target takes writes, so it and the roles are kept."));
            if (kept.Count == 0)
            {
                await Access.DropRolesAsync(cancellation);
            }
        }
    }

    private async Task ClearSourceAsync(CancellationToken cancellation)
    {
        _run.Message = "Removing the slots and publications from the source.";
        await _run.ForgetDigestsAsync(cancellation);
        foreach (var database in _run.Record.Databases.Where(database => database.Slot.Length > 0))
        {
            await Publisher.RemoveAsync(_run.Source, database, cancellation);
        }
    }
}
