using Redoubt.Control.Imports;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Libpq;
using Redoubt.Processes;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>Runs the logical imports and exports that a host is given, while one PostgreSQL runs (docs/internals/import.md).</summary>
public sealed class ImportRunner(IImportHost host)
{
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(50);

    /// <summary>The content that was last written to each private file, by name.</summary>
    private readonly Dictionary<string, string> _files = [];

    /// <summary>How long a subscription may fail before its slot is dropped.</summary>
    public TimeSpan StallLimit { get; init; } = TimeSpan.FromHours(24);

    /// <summary>Whether an import is at work, so that PostgreSQL must keep running.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>Ends only by the cancellation, at any point: another runner goes on from what the cluster has recorded.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            IsBusy = false;
            var (order, problem) = Read(host.ReadOrder);
            if (order is { Method: ImportMethod.Logical })
            {
                await ServeAsync(new ImportRun(host, order) { StallLimit = StallLimit }, cancellation);
                continue;
            }

            if (order is null)
            {
                host.Report(problem is null ? null : new ImportReport { Id = "", Phase = ImportPhases.Refused, Refusal = problem });
            }

            await Cadence.WaitAsync(IdlePeriod, cancellation);
        }
    }

    private static (T? Value, string? Problem) Read<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return (read(), null);
        }
        catch (Exception e) when (e is FormatException or IOException or UnauthorizedAccessException)
        {
            return (null, e.Message);
        }
    }

    private static async Task EndAsync(CancellationTokenSource source, Task work)
    {
        await source.CancelAsync();
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        source.Dispose();
    }

    /// <summary>Runs one import until its order is withdrawn or replaced.</summary>
    private async Task ServeAsync(ImportRun run, CancellationToken cancellation)
    {
        IsBusy = true;
        var (steps, follower) = (new ImportSteps(run), new Follower(run));
        var maintenance = new Maintenance(run, steps, follower);
        var driver = new ImportDriver(run, steps, maintenance);
        TakeUri(run);
        CancellationTokenSource driving = new(), following = new();
        Task drive = driver.RunAsync(driving.Token), follow = follower.RunAsync(following.Token);
        try
        {
            while (Read(host.ReadOrder).Value is { } order && order.Id == run.Order.Id)
            {
                // A copy goes on under a new request, unless that is a cancel. The other steps are short, or answer a request.
                bool isNewUri = TakeUri(run);
                if ((isNewUri && (run.Problem is not null || run.Record.Stage == Stage.None))
                    || (ImportRun.RequestOf(order) != ImportRun.RequestOf(run.Order)
                        && (order.Goal == ImportGoal.Cancel || steps.CanRefuse)))
                {
                    await EndAsync(driving, drive);
                    steps.ForgetCheck();
                    run.Order = order;
                    run.Problem = null;
                    driving = new CancellationTokenSource();
                    drive = driver.RunAsync(driving.Token);
                }

                run.Order = order;
                if (run is { IsLoaded: true, Rewound: null } && order.Reached > run.Recorded)
                {
                    return; // the milestone has come late, and the next run compares the record with it
                }

                if ((run.IsLoaded || run.Problem is not null) && ImportReports.Of(run, steps, follower, maintenance) is { } report)
                {
                    IsBusy = !report.IsSettled || steps.Current is not null;
                    host.Report(report);
                }

                await Task.Delay(IsBusy ? Period : IdlePeriod, cancellation);
            }
        }
        finally
        {
            await Task.WhenAll(EndAsync(driving, drive), EndAsync(following, follow));
            WriteFiles(null);
        }
    }

    /// <returns>Whether the URI has changed.</returns>
    private bool TakeUri(ImportRun run)
    {
        var (uri, problem) = Read(host.ReadUri);

        // A Secret can be deleted together with its cluster, just before the cancel needs it.
        if ((uri, problem) is (null, null) || (!WriteFiles(uri) && uri?.ToText() == run.Uri?.ToText() && problem == run.UriProblem))
        {
            return false;
        }

        (run.Uri, run.UriProblem) = (uri, problem);
        return true;
    }

    /// <summary>
    /// Writes the password and the TLS files into the data directory. A password in the subscription itself would be in the WAL, and so in
    /// every backup and branch. The TLS files are copied because libpq accepts only a key that its own user owns.
    /// </summary>
    /// <returns>Whether a file has changed, as a renewed certificate does.</returns>
    private bool WriteFiles(Conninfo? uri)
    {
        var wanted = (uri?.Files ?? []).ToDictionary(file => file.Parameter, file => Read(() => File.ReadAllText(file.Path)).Value ?? "");
        wanted[Publisher.PasswordFile] = uri?.Password is { } secret ? $"*:*:*:*:{secret.Replace("\\", @"\\").Replace(":", @"\:")}\n" : "";
        var changed = wanted.Keys.Union(_files.Keys)
            .Where(name => wanted.GetValueOrDefault(name, "") != _files.GetValueOrDefault(name)).ToList();
        foreach (string name in changed)
        {
            _files[name] = wanted.GetValueOrDefault(name, "");
            host.WritePrivateFile(Endpoint.PrivateFile(name), _files[name]);
        }

        return changed.Count > 0;
    }
}
