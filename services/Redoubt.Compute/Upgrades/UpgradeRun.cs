using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using Npgsql;
using Redoubt.Compute.Architectures;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Copies;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Control.Postgres;
using Redoubt.Control.Upgrades;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Upgrades;

/// <summary>
/// Upgrades a branch that still has its parent's major version (docs/internals/major-upgrade.md): it fetches the catalogs, runs stock
/// pg_upgrade on them, and ships the difference as import entries. No PostgreSQL runs on the volume meanwhile.
/// </summary>
internal sealed class UpgradeRun(ComputeOptions options, OsAccount account, UpgradeProgress progress, PageMetrics metrics, ILogger logger)
{
    private const int MostJobs = 4;
    private static readonly TimeSpan AnnounceTimeout = TimeSpan.FromSeconds(1);
    private static readonly Dictionary<string, string> NoVariables = [];
    private readonly ScratchFolder _scratch = new(options, account);
    private IReadOnlyDictionary<string, string> _parameters = NoVariables;

    /// <summary>The superuser for whom initdb has made the new directory; null if there is no directory.</summary>
    private string? _superuser;

    /// <summary>The architecture that wrote the old data; null: its pg_control has the sign of <c>char</c>, or nothing shows it.</summary>
    private string? _written;

    private UpgradeOptions Upgrade => options.Upgrade!;

    private DataDirectory NewFiles => new(_scratch.New, options.PgVersion, account);

    /// <summary>Does the steps that need no storage, so that they are finished before the clients' pause begins.</summary>
    /// <exception cref="UpgradeFailedException">A program is missing, or the new version refuses a parameter.</exception>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        progress.Enter(UpgradeStages.Preparing);
        foreach (string program in (string[])[Path.Combine(options.PgBin, "pg_upgrade"), Path.Combine(Upgrade.OldBin, "postgres")])
        {
            if (!File.Exists(program))
            {
                throw new UpgradeFailedException(
                    $"An upgrade to PostgreSQL {progress.Report.To} needs {program}; use a build that has it.");
            }
        }

        _scratch.Create();
        await InitializeAsync(Upgrade.Superuser, cancellation);
        string text = File.Exists(options.ParametersFile) ? await File.ReadAllTextAsync(options.ParametersFile, cancellation) : "";
        var (parameters, malformed) = ParametersFile.Read(text);
        var trial = new ParameterTrial(options, account);
        trial.Prepare(NewFiles.ReadControl()!, allocates: false);
        (_parameters, var rejected) = await new ParameterJudge(options.PgVersion, trial).JudgeAsync(parameters, cancellation);
        if (malformed.Count + rejected.Count > 0)
        {
            string refused = string.Join("; ", malformed.Concat(rejected));
            throw new UpgradeFailedException($"PostgreSQL {progress.Report.To} refuses these parameters, so change them first: {refused}");
        }

        progress.Enter(UpgradeStages.Waiting);
    }

    /// <summary>Upgrades the volume if it still needs it. Afterwards the volume must be opened again.</summary>
    public async Task RunAsync(VolumeWriter writer, CancellationToken cancellation)
    {
        try
        {
            if (_superuser is null)
            {
                await PrepareAsync(cancellation);
            }

            progress.Report = new UpgradeReport { To = progress.Report.To, Stage = UpgradeStages.Waiting };
            await UpgradeAsync(writer, cancellation);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested && e is Postgres.PostgresException or NpgsqlException or IOException
            or SocketException or UnauthorizedAccessException or PageUnavailableException or WalFormatException)
        {
            throw new UpgradeFailedException($"The upgrade has failed while {progress.Report.Stage}: {e.Message.TrimEnd('.')}.", e);
        }
        finally
        {
            _superuser = null;
            _scratch.Delete();
        }
    }

    private async Task InitializeAsync(string superuser, CancellationToken cancellation)
    {
        await _scratch.InitializeAsync(superuser, cancellation);
        _superuser = superuser;
    }

    private async Task UpgradeAsync(VolumeWriter writer, CancellationToken cancellation)
    {
        progress.Enter(UpgradeStages.Fetching);
        long began = Stopwatch.GetTimestamp();
        var targets = new ReadTargets(writer, options.Zone);
        using var source = new PageSource(targets, options.PageTimeoutMs, metrics);
        var fetcher = new PageFetcher(source, null, new GroupRouter(options.Shape.Groups), metrics);
        writer.FixReadFloor();
        var reader = new BootstrapReader(targets, options.Shape.Groups, fetcher, logger);
        var data = await reader.ReadAsync(cancellation);
        if (!progress.FindsOldVersion(data))
        {
            return;
        }

        var before = CountersOf(data, writer);
        _written = CpuArchitecture.Matters((int)before.Version) ? await ArchitectureGuard.FindAsync(data, fetcher, cancellation) : null;
        var old = new OldDirectory(_scratch, data, before);
        await Task.Run(() => old.Build(reader, fetcher, cancellation), cancellation);
        logger.UpgradeFetched(old.FetchedPages, old.Holes.Count);
        progress.Count(began);

        progress.Enter(UpgradeStages.Upgrading);
        var (record, holds) = await UpgradeCatalogsAsync(old, data, before, cancellation);

        progress.Enter(UpgradeStages.Shipping);
        began = Stopwatch.GetTimestamp();
        var difference = new DirectoryDifference(_scratch.New, before.Version, options.PgVersion, data, old);
        var importer = new Importer(writer, options.PgVersion, fetcher.Router) { Start = before.Lsn };
        importer.AddFile(UpgradeRecord.Path, (record with { Report = progress.Report }).Encode());
        await Task.Run(() => difference.AddTo(importer, cancellation), cancellation);
        if (holds is not null)
        {
            importer.AddFile(HoldRecord.Path, holds.Encode());
        }

        await importer.FlushAsync(cancellation);
        progress.Count(began);

        var after = NewCounters();
        bool isDone = record.Rebuild!.Count == 0 && !Upgrade.Rehearses;
        record = record with { NextOid = after.NextOid, Report = progress.Report with { Stage = UpgradeStages.Reindexing } };
        record = isDone ? progress.Completed(record, after) : record;
        importer.AddFile(UpgradeRecord.Path, record.Encode());
        await importer.FinishWithCheckpointAsync(after, cancellation);
        progress.IsRunDue = false;
        if (isDone)
        {
            await writer.AnnounceVdlAsync(AnnounceTimeout);
            progress.Finish(record);
        }
    }

    /// <summary>The old version's counters at the end of the WAL.</summary>
    private static ControlState CountersOf(BootstrapData data, VolumeWriter writer)
    {
        var (control, end) = (ControlState.Decode(data.Control.Span), writer.Volume.End);
        if (control.Lsn.Value < end.Vdl && end.GroupEnds.Count > 1 && Counters.Cover(control, end.GroupEnds[0]))
        {
            control.MoveTo(new Lsn(end.Vdl), new Lsn(end.LastStart)); // the last records are other groups'
        }

        string? problem = control switch
        {
            _ when control.Lsn.Value != end.Vdl =>
                $"Storage's counters are as of {control.Lsn}, but the WAL ends at {new Lsn(end.Vdl)}; please report it.",
            { ForeignTimeline: not null } => "A physical import has not been cut over; finish it first.",
            _ when data.Prepared.Count > 0 => $"pg_upgrade cannot carry over {Plural.Of(data.Prepared.Count, "prepared transaction")}; "
                + "commit or roll back what pg_prepared_xacts lists.",
            _ => null,
        };
        return problem is null ? control : throw new UpgradeFailedException(problem);
    }

    private ControlState NewCounters() => ControlState.FromControlFile(options.PgVersion, NewFiles.ReadControl());

    /// <returns>What is left to do, and the volume's hold record if that has changed.</returns>
    private async Task<(UpgradeRecord Record, HoldRecord? Holds)> UpgradeCatalogsAsync(
        OldDirectory old, BootstrapData data, ControlState before, CancellationToken cancellation)
    {
        long began = Stopwatch.GetTimestamp();
        await using var guard = new OrphanGuard(_scratch, cancellation);
        new ScratchSettings(OldParameters.Of(_parameters, options), options.OldExtensions, old.MostRelations)
            .Write(old.Files, before.Version, isNew: false, data.Origins.Count);
        var shared = await SharedCatalogs.AdjustAsync(_scratch, cancellation);
        progress.Report = progress.Report with { Superuser = shared.Superuser };
        if (shared.Superuser != _superuser)
        {
            progress.Count(began);
            await InitializeAsync(shared.Superuser, cancellation);
            began = Stopwatch.GetTimestamp();
        }

        new ScratchSettings(_parameters, options.Extensions, old.MostRelations)
            .Write(NewFiles, options.PgVersion, isNew: true, shared.Subscriptions + shared.Origins.Count());
        var output = await RunPgUpgradeAsync(before.Version, shared, cancellation);
        var review = new CatalogReview(_scratch, shared, before.Version);
        await review.RunAsync(cancellation);

        var holds = HoldRecord.Find(data.Files);
        ulong first = NewCounters().NextFullXid;
        holds = await shared.RestoreAsync(review.Databases, holds, cancellation)
            ? new HoldRecord([new HoldRecord.Hold(Guid.Empty, first, NewCounters().NextFullXid), .. holds.Holds])
            : null;

        var slots = data.Files.Select(file => KeptFile.SlotOf(file.Path)).OfType<string>();
        List<UpgradeFinding> findings = [.. review.Findings(slots, output.Extensions)];
        if (before.TrackCommitTimestamp)
        {
            findings.Add(new(UpgradeFindingKinds.Notice, "The commit timestamps of transactions before the upgrade are dropped."));
        }

        progress.Report = progress.Report with { Findings = findings };
        progress.Count(began);
        return (new(UpgradeRecord.CurrentFormat, progress.Report) { Rebuild = review.Rebuild, Unanalyzed = review.Unanalyzed }, holds);
    }

    private async Task<PgUpgradeOutput> RunPgUpgradeAsync(PgVersion from, SharedCatalogs shared, CancellationToken cancellation)
    {
        List<string> arguments =
        [
            "--link", "--no-sync", "--retain", $"--old-bindir={Upgrade.OldBin}", $"--new-bindir={options.PgBin}",
            $"--old-datadir={_scratch.Old}", $"--new-datadir={_scratch.New}", $"--socketdir={_scratch.Root}", $"--username={_superuser}",
            string.Create(CultureInfo.InvariantCulture, $"--jobs={Math.Min(Environment.ProcessorCount, MostJobs)}"),
        ];
        if (from < PgVersion.Pg18)
        {
            bool isSigned = _written is null ? Upgrade.CharIsSigned : _written == CpuArchitecture.Amd64;
            arguments.Add($"--set-char-signedness={(isSigned ? "signed" : "unsigned")}"); // later control files have it
        }

        var environment = new Dictionary<string, string> { ["PGOPTIONS"] = SessionSettings.ForConnection(_superuser!) };
        var (status, error, printed) = await _scratch.UpgradeProgram.RunAsync("pg_upgrade", arguments, "", environment, cancellation);
        var output = new PgUpgradeOutput(printed + error, _scratch.Root, shared.Databases);
        progress.Report = progress.Report with { Output = output.Text };
        return status == 0 ? output : throw new UpgradeFailedException(output.Failure);
    }
}
