using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Local.Toolchain;
using Redoubt.Migration.Logical;
using Redoubt.Postgres.Libpq;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>The agent's runner in the test's process, with a stock server in the cluster's place.</summary>
internal sealed class StockImport : OrderedImport, IImportHost, IAsyncDisposable
{
    private const string LeftBehind = """
        SELECT concat_ws(' ', (SELECT string_agg(slot_name, ' ') FROM pg_replication_slots),
          (SELECT string_agg(pubname, ' ') FROM pg_publication), (SELECT string_agg(subname, ' ') FROM pg_subscription),
          (SELECT string_agg(rolname, ' ') FROM pg_roles WHERE rolname LIKE 'redoubt%'))
        """;

    private readonly CancellationTokenSource _end = new();
    private readonly Lock _asking = new();
    private readonly Task _running;
    private volatile ImportOrder? _order;
    private volatile ImportReport? _report;
    private CancellationTokenSource? _life;

    public StockImport(SourceServer other, SourceServer cluster, string user = "postgres", TimeSpan? stallLimit = null)
    {
        (Other, Cluster, Uri) = (other, cluster, other.Uri(user));
        Change(order => order with { Goal = ImportGoal.Rollback, ClusterAddress = $"127.0.0.1:{cluster.Port}" });
        _running = RunAsync(stallLimit ?? TimeSpan.FromHours(1));
    }

    public SourceServer Other { get; }

    public SourceServer Cluster { get; }

    public string Uri { get; set; }

    /// <summary>Is called before each connection that reads or writes the record, and can end the runner there.</summary>
    public Func<bool>? IsKilled { get; set; }

    public string ConnectionString =>
        new NpgsqlConnectionStringBuilder(Cluster.ConnectionString(password: null))
        {
            Host = Cluster.Postgres.Folder,
            Options = "-c default_transaction_read_only=off -c statement_timeout=0 -c transaction_timeout=0 -c event_triggers=off",
        }.ConnectionString;

    public string? WorkerError => null;

    public static async Task<StockImport> StartAsync(int otherMajor, string user = "postgres", int clusterMajor = 17) =>
        new(await SourceServer.StartAsync(otherMajor), await SourceServer.StartAsync(clusterMajor), user);

    /// <summary>Fails if a server has a slot, publication, subscription or role of an import.</summary>
    public static async Task AssertCleanAsync(SourceServer server, string database = "postgres") =>
        Assert.Equal("", await server.QueryAsync<string>(LeftBehind, database));

    public async Task<NpgsqlConnection> OpenAsync(CancellationToken cancellation)
    {
        if (Kills())
        {
            await Task.Delay(Timeout.Infinite, cancellation);
        }

        var connection = new NpgsqlConnection(
            new NpgsqlConnectionStringBuilder(ConnectionString) { Database = "template1" }.ConnectionString);
        await connection.OpenAsync(cancellation);
        return connection;
    }

    public ImportOrder? ReadOrder() => _order;

    public Conninfo? ReadUri() => Conninfo.Parse(Uri);

    public async Task<(int Status, string Error, string Output)> DumpAsync(
        IEnumerable<string> arguments, string? password, CancellationToken cancellation)
    {
        Assert.DoesNotContain(arguments, argument => argument.Contains("s3cret", StringComparison.Ordinal));
        var result = await Tool.RunAsync(
            Path.Combine(Cluster.Postgres.BinFolder, "pg_dump"), arguments, Cluster.Postgres.DataFolder,
            new Dictionary<string, string> { ["PGPASSWORD"] = password ?? "" }, cancellation);
        return (result.ExitCode, result.Error, result.Output);
    }

    public void WritePrivateFile(string path, string text)
    {
        string file = Path.Combine(Cluster.Postgres.DataFolder, path);
        File.WriteAllText(file, text);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        NativeFile.ChangeOwner(file, OsAccount.ForPostgres("postgres"));
    }

    public void Report(ImportReport? report) => _report = report;

    /// <summary>The dump of a database, without what locks an old server. From 16 on a view's columns have no table's name.</summary>
    public async Task<List<string>> DumpAsync(SourceServer server, string database) =>
    [
        .. from line in await Everything.DumpAsync(Cluster.Postgres.BinFolder, server.Uri(database: database))
           where !Regex.IsMatch(line, " ON DATABASE |default_transaction_read_only|local_preload_libraries")
           select line.StartsWith(' ') ? Regex.Replace(line, @"(?<=[ (])(?:customers|codes)\.", "") : line,
    ];

    public async ValueTask DisposeAsync()
    {
        IsKilled = null;
        await _end.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _end.Dispose();
        await Cluster.DisposeAsync();
        await Other.DisposeAsync();
    }

    protected override void Give(ImportOrder order) => _order = order;

    protected override Task<ImportReport?> ReadAsync() => _running.IsFaulted ? throw _running.Exception : Task.FromResult(_report);

    /// <summary>The steps and the follower of a runner can ask at the same time.</summary>
    private bool Kills()
    {
        lock (_asking)
        {
            if (!_life!.IsCancellationRequested && IsKilled?.Invoke() == true)
            {
                _ = _life.CancelAsync();
            }

            return _life.IsCancellationRequested;
        }
    }

    /// <summary>As in the agent, a runner has ended before the next begins. Two would undo each other's steps.</summary>
    private async Task RunAsync(TimeSpan stallLimit)
    {
        while (!_end.IsCancellationRequested)
        {
            using var life = _life = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
            try
            {
                await new ImportRunner(this) { StallLimit = stallLimit }.RunAsync(life.Token);
            }
            catch (OperationCanceledException) when (life.IsCancellationRequested)
            {
                // It was killed.
            }
        }
    }
}
