using System.CommandLine;
using Redoubt.Cli.Commands;
using Redoubt.Cli.Commands.Imports;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Control.Imports;
using Redoubt.Local.Archives;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using Redoubt.Local.Requests;
using Redoubt.Local.Supervision;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Up;
using Redoubt.Postgres.Libpq;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.Cli.Verbs;

/// <summary>Starts and controls an import or export on a local cluster. A start creates the cluster if there is none.</summary>
internal sealed class LocalImportVerbs : ImportVerbs<LocalCall>
{
    private readonly Option<int?> _copies =
        Value<int?>("--copies", "N", "Number of storage copies of a new cluster: 6, 3 or 1 (default: 6).");

    private readonly Option<int?> _port = Value<int?>("--port", "PORT", "Port of a new cluster (default: 5432, or the next free one).");
    private readonly Option<bool> _force = Flag("--force", "Give up on a server that does not answer, and print what it keeps.");
    private readonly Option<int?> _version = Value<int?>(
        "--postgres", "MAJOR", "PostgreSQL major version of a new cluster: 17, 18 or 19 (default: 17, or the source's if that is newer).");

    public LocalImportVerbs()
    {
        From.Required = true;
        To.Required = true;
        Address.WithNote("Only a server on another machine needs it.");
        Find("import check").With(_version).Explain("Changes nothing, and needs no cluster.");
        Find("import start").With(_version, _copies, _port)
            .Explain("Returns when the copy is under way. Repeat it to change the password, or to resume after a failure.");
        Find("import verify").Explain("Waits for the copy first.");
        Find("import cancel").With(_force).Explain("The password is forgotten. After the cutover, all data stays.");
        Find("export").Explain("PostgreSQL restarts once, for wal_level = logical.");
    }

    protected override async Task<ImportStatus> CheckAsync(LocalCall call, ImportOrder order, string? uri)
    {
        string source = Prepare(order, uri!);
        var paths = call.Paths();
        var existing = ClusterSpec.Load(paths.Spec);
        var spec = await SpecAsync(existing, new UpRequest("check") { Postgres = call.Value(_version) }, source, call.Cancellation);
        if (existing is not null)
        {
            return await CheckOnAsync(paths);
        }

        // Extensions and locales can be looked up only in a server like the one that a start would create.
        using var scratch = ScratchFolder.Create();
        spec = spec with { Copies = 1, Port = FreePorts.Take(1)[0] };
        return await BriefRun.RunAsync(spec, scratch.Paths, () => CheckOnAsync(scratch.Paths), call.Cancellation);

        Task<ImportStatus> CheckOnAsync(ClusterPaths on) =>
            ImportProgress.ShowAsync(on, client => client.CheckAsync(order, source, call.Cancellation));
    }

    protected override async Task<(ImportStatus Status, string Cluster)> StartAsync(LocalCall call, ImportOrder order, string? uri)
    {
        string server = Prepare(order, uri!);
        var paths = call.Paths(destructive: true);
        if (order.Direction == ImportDirection.Export)
        {
            _ = await OtherServer.MajorAsync(server, ImportDirection.Export, call.Cancellation);
            var export = await ImportProgress.ShowAsync(paths, client => client.StartAsync(order, server, call.Cancellation));
            return (export, NameOf(paths));
        }

        var existing = ClusterSpec.Load(paths.Spec);
        var request = new UpRequest(call.Value(call.Name)!)
        {
            Postgres = call.Value(_version),
            Copies = call.Value(_copies),
            Port = call.Value(_port),
        };
        var spec = await SpecAsync(existing, request, server, call.Cancellation);
        call.Parsed.WarnNoEffect("on a cluster that exists", existing is null || existing.Port == spec.Port ? [] : [_port]);
        var status = existing is null ? await CreateAsync(spec, paths, order, server, call.Cancellation)
            : await StartInExistingAsync(paths, order, server, call.Cancellation);
        return (status, spec.Name);
    }

    protected override async Task<ImportStatus> StatusAsync(LocalCall call)
    {
        var paths = call.Paths();
        string name = NameOf(paths);
        var status = await ImportClient.ReadAsync(paths, call.Cancellation) ?? throw ImportClient.None(name, paths);
        var request = new ControlRequest.OnImport(new(ImportVerb.Show));
        bool isStalled = !status.IsSettled && await ControlClient.TryAskAsync(paths, request, call.Cancellation) is null;
        return isStalled ? status with { Problem = $"{name} is stopped; start it with {call.Advise("up", name)}" } : status;
    }

    protected override Task<ImportVerification> VerifyAsync(LocalCall call) =>
        ImportProgress.ShowAsync(call.Paths(), client => client.VerifyAsync(call.Cancellation));

    protected override async Task<(ImportStatus Status, string Cluster, string? Uri)> CutOverAsync(LocalCall call, ImportOrder order)
    {
        var paths = call.Paths(destructive: true);
        var status = await ImportProgress.ShowAsync(paths, client => client.CutOverAsync(order, call.Cancellation));

        // The URI is shown if this cluster takes the writes: after an import's cutover, or while an export is not cut over.
        bool showsUri = !call.IsJson && status.IsCutOver != status.IsExport;
        string? uri = showsUri ? ClusterStart.WriteUris(await ControlClient.StatusAsync(paths, call.Cancellation))[0] : null;
        return (status, NameOf(paths), uri);
    }

    protected override async Task<Report> CancelAsync(LocalCall call)
    {
        var paths = call.Paths(destructive: true);
        ImportStatus status;
        try
        {
            status = await ImportProgress.ShowAsync(paths, client => client.CancelAsync(call.Cancellation));
        }
        catch (CliException e) when (new ImportFolder(paths) is { Order.Goal: ImportGoal.Cancel, Status: { IsAnswered: true } left })
        {
            if (!call.Value(_force))
            {
                throw new CliException($"{e.Message}\nThe cancel is retried", $"--force gives it up. {left.LeftBehind()}");
            }

            await new ImportClient(paths, _ => { }).ForgetAsync(left.Id!);
            Console.Error.WriteLine(left.LeftBehind());
            await PhysicalStart.DiscardAsync(left, paths, call.Cancellation);
            return new Report(left, $"The {left.Noun()} is given up.");
        }

        await PhysicalStart.DiscardAsync(status, paths, call.Cancellation);
        return Cancelled(status, NameOf(paths));
    }

    private static string NameOf(ClusterPaths paths) => ClusterSpec.Load(paths.Spec)?.Name
        ?? throw CliException.NotFound($"There is no cluster in {paths.Folder}", "./redoubt import start makes one.");

    /// <returns>The URI with absolute file paths. Processes started after this call do not inherit its password.</returns>
    private static string Prepare(ImportOrder order, string uri)
    {
        if (order is { Method: ImportMethod.Physical, Skip: not null })
        {
            throw CliException.Usage("--physical copies all databases whole", "leave --skip out.");
        }

        ConninfoArgument.ClearVariables();
        return OptionChecks.Parsing(() => Conninfo.WithFullPaths(uri));
    }

    /// <summary>Chooses the cluster's spec. It logs in to the source first, so that a wrong URI changes nothing.</summary>
    private static async Task<ClusterSpec> SpecAsync(ClusterSpec? existing, UpRequest request, string uri, CancellationToken cancellation)
    {
        var spec = DesiredSpec.Of(existing, request);
        int major = await OtherServer.MajorAsync(uri, ImportDirection.Import, cancellation);
        major = Math.Clamp(major, PostgresBinaries.SupportedMajors[0], PostgresBinaries.SupportedMajors[^1]);
        return existing is null && request.Postgres is null ? spec with { Postgres = major } : spec;
    }

    /// <summary>Starting an import restarts PostgreSQL, so the import's check runs first: the cluster may be in use.</summary>
    private static async Task<ImportStatus> StartInExistingAsync(
        ClusterPaths paths, ImportOrder order, string uri, CancellationToken cancellation)
    {
        if (await ImportClient.ReadAsync(paths, cancellation) is not { IsSettled: false })
        {
            var check = order with { Id = ImportClient.NewId(), Goal = ImportGoal.Check };
            var status = await ImportProgress.ShowAsync(paths, client => client.CheckAsync(check, uri, cancellation));
            if (status.HasReached(ImportGoal.Check) != true)
            {
                return status;
            }

            if (order.Method == ImportMethod.Physical)
            {
                return await PhysicalStart.RunAsync(paths, order, uri, status, cancellation);
            }
        }

        return await ImportProgress.ShowAsync(paths, client => client.StartAsync(order, uri, cancellation));
    }

    /// <summary>Creates the cluster with the order in place, so PostgreSQL needs no restart. A refused import deletes it again.</summary>
    private static async Task<ImportStatus> CreateAsync(
        ClusterSpec spec, ClusterPaths paths, ImportOrder order, string uri, CancellationToken cancellation)
    {
        ClusterFolder.RequireUnused(paths);
        await Prerequisites.PrepareAsync(spec, paths, Console.WriteLine, cancellation);
        spec.Save(paths.Spec);
        new ImportFolder(paths).Save(order, uri, ImportStatus.Of(order) with { Server = Conninfo.Parse(uri).ToString() });
        _ = await ClusterStart.StartAsync(spec, paths, detach: true, cancellation);
        var status = await ImportProgress.ShowAsync(paths, client => client.StartAsync(null, uri, cancellation));
        if (status.Phase == ImportPhases.Refused)
        {
            _ = await ClusterStop.RunAsync(paths, destroy: true, force: true, cancellation);
        }

        return status;
    }
}
