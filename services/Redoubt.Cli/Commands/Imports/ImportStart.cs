using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Control.Imports;
using Redoubt.Local;
using Redoubt.Local.Archives;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using Redoubt.Local.Supervision;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Up;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Cli.Commands.Imports;

/// <summary>The commands that name the other server: <c>import check</c>, <c>import start</c> and <c>export</c>.</summary>
internal static class ImportStart
{
    public static Command Check()
    {
        var options = new ImportOptions();
        string does = $"{SharedVerbs.Summary("import check")} Changes nothing, and needs no cluster.";
        Option[] own = [options.From, .. options.Databases.All, .. options.Skip.All, options.Physical, options.Postgres, options.Output];
        return options.Make("check", does, "import check --from postgresql://admin@db.example.com/shop", own, async (parsed, cancel) =>
        {
            string uri = ImportOptions.Uri(parsed, options.From);
            var (paths, order) = (options.Paths(parsed, destructive: false), options.Order(parsed, ImportGoal.Check));
            var existing = ClusterSpec.Load(paths.Spec);
            var spec = await SpecAsync(existing, new UpRequest("check") { Postgres = parsed.GetValue(options.Postgres) }, uri, cancel);
            bool isJson = options.IsJson(parsed);
            Task<ImportStatus> CheckAsync(ClusterPaths on) => ImportProgress.ShowAsync(on, isJson, c => c.CheckAsync(order, uri, cancel));

            // Extensions and locales can be looked up only in a server like the one that a start would create.
            using var scratch = existing is null ? ScratchFolder.Create() : null;
            var status = scratch is null ? await CheckAsync(paths) : await BriefRun.RunAsync(
                spec with { Copies = 1, Port = FreePorts.Take(1)[0] }, scratch.Paths, () => CheckAsync(scratch.Paths), cancel);
            return Report(status, isJson);
        });
    }

    public static Command Start()
    {
        var options = new ImportOptions();
        var copies = new Option<int?>("--copies") { Description = "Number of storage copies of a new cluster: 6, 3 or 1 (default: 6)." };
        var port = new Option<int?>("--port") { Description = "Port of a new cluster (default: 5432, or the next free one)." };
        string does = $"{SharedVerbs.Summary("import start")} "
            + "Returns when the copy is under way. Repeat it to change the password, or to resume after a failure.";
        Option[] own = [options.From, .. options.Databases.All, .. options.Skip.All, options.Physical, options.Postgres, copies, port];
        return options.Make("start", does, "import start --from postgresql://admin@db.example.com/shop", own, async (parsed, cancel) =>
        {
            string uri = ImportOptions.Uri(parsed, options.From);
            var (paths, order) = (options.Paths(parsed), options.Order(parsed, ImportGoal.Follow));
            var existing = ClusterSpec.Load(paths.Spec);
            var request = new UpRequest(parsed.GetValue(options.Name)!)
            {
                Postgres = parsed.GetValue(options.Postgres),
                Copies = parsed.GetValue(copies),
                Port = parsed.GetValue(port),
            };
            var spec = await SpecAsync(existing, request, uri, cancel);
            parsed.WarnNoEffect("on a cluster that exists", existing is null || existing.Port == spec.Port ? [] : [port]);
            var status = existing is null ? await CreateAsync(spec, paths, order, uri, cancel)
                : await StartInExistingAsync(paths, order, uri, cancel);
            return Started(status, spec.Name, paths);
        });
    }

    public static Command Export()
    {
        var options = new ImportOptions();
        string does = $"{SharedVerbs.Summary("export")} Returns when the copy is "
            + "under way; import status, verify, cutover and cancel do the rest. PostgreSQL restarts once, for wal_level = logical.";
        Option[] own = [options.To, .. options.Databases.All, .. options.Skip.All, options.Address];
        return options.Make("export", does, "export --to postgresql://postgres@127.0.0.1:5433/postgres", own, async (parsed, cancel) =>
        {
            string uri = ImportOptions.Uri(parsed, options.To);
            var paths = options.Paths(parsed);
            var order = options.Order(parsed, ImportGoal.Follow) with { Direction = ImportDirection.Export };
            _ = await OtherServer.MajorAsync(uri, ImportDirection.Export, cancel);
            var status = await ImportProgress.ShowAsync(paths, isJson: false, client => client.StartAsync(order, uri, cancel));
            return Started(status, paths.TryLoad()!.Name, paths);
        });
    }

    /// <summary>Logs in to the source first, so that a mistake in its URI changes nothing.</summary>
    private static async Task<ClusterSpec> SpecAsync(ClusterSpec? existing, UpRequest request, string uri, CancellationToken cancellation)
    {
        var spec = DesiredSpec.Of(existing, request);
        int major = await OtherServer.MajorAsync(uri, ImportDirection.Import, cancellation);
        major = Math.Clamp(major, PostgresBinaries.SupportedMajors[0], PostgresBinaries.SupportedMajors[^1]);
        return existing is null && request.Postgres is null ? spec with { Postgres = major } : spec;
    }

    /// <summary>A start restarts PostgreSQL, so a cluster that may be in use is checked first.</summary>
    private static async Task<ImportStatus> StartInExistingAsync(
        ClusterPaths paths, ImportOrder order, string uri, CancellationToken cancellation)
    {
        if (await ImportClient.ReadAsync(paths, cancellation) is not { IsSettled: false })
        {
            var check = order with { Id = ImportClient.NewId(), Goal = ImportGoal.Check };
            var status = await ImportProgress.ShowAsync(paths, isJson: false, client => client.CheckAsync(check, uri, cancellation));
            if (status.HasReached(ImportGoal.Check) != true)
            {
                return status;
            }

            if (order.Method == ImportMethod.Physical)
            {
                return await PhysicalStart.RunAsync(paths, order, uri, status, cancellation);
            }
        }

        return await ImportProgress.ShowAsync(paths, isJson: false, client => client.StartAsync(order, uri, cancellation));
    }

    /// <summary>The order is there before the first start, so PostgreSQL needs no restart. A refusal leaves no cluster.</summary>
    private static async Task<ImportStatus> CreateAsync(
        ClusterSpec spec, ClusterPaths paths, ImportOrder order, string uri, CancellationToken cancellation)
    {
        ClusterFolder.RequireUnused(paths);
        await Prerequisites.PrepareAsync(spec, paths, Console.WriteLine, cancellation);
        spec.Save(paths.Spec);
        new ImportFolder(paths).Save(order, uri, ImportStatus.Of(order) with { Server = Conninfo.Parse(uri).ToString() });
        _ = await ClusterStart.StartAsync(spec, paths, detach: true, cancellation);
        var status = await ImportProgress.ShowAsync(paths, isJson: false, client => client.StartAsync(null, uri, cancellation));
        if (status.Phase == ImportPhases.Refused)
        {
            _ = await ClusterStop.RunAsync(paths, destroy: true, force: true, cancellation);
        }

        return status;
    }

    private static int Started(ImportStatus status, string name, ClusterPaths paths)
    {
        if (status.HasReached(ImportGoal.Follow) != true)
        {
            // An error is shown by its first and last line only.
            string[] lines = status.Failure().Split('\n');
            Array.ForEach(lines[..^1], Console.Error.WriteLine);
            throw new CliException(lines[^1]);
        }

        foreach (string line in status.FindingLines().Concat(status.WarningLines()))
        {
            Console.Error.WriteLine(line);
        }

        Console.WriteLine($"The {status.Title()} is under way. Watch it with ./redoubt import status {paths.Options(name)}");
        Console.WriteLine($"Move the writers with ./redoubt import cutover {paths.Options(name)}");
        return 0;
    }

    private static int Report(ImportStatus status, bool isJson)
    {
        bool passes = status.HasReached(ImportGoal.Check) == true;
        if (isJson)
        {
            ImportOptions.PrintJson(status);
        }
        else
        {
            foreach (string line in status.FindingLines().Concat(passes ? [status.Passed()] : []))
            {
                Console.WriteLine(line);
            }
        }

        return passes ? 0 : throw new CliException(status.CheckFailure());
    }
}
