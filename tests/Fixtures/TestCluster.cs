using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Supervision;
using Redoubt.Local.Verify;
using Redoubt.Tools.Bench;

namespace Redoubt.Shared;

/// <summary>A local cluster, the same processes as <c>./redoubt up</c>, in a folder of its own that goes with it.</summary>
internal sealed class TestCluster : IAsyncDisposable
{
    /// <summary>
    /// A statement that ends when no other backend sees what was deleted before it. Until then VACUUM keeps those rows, and autovacuum's
    /// ANALYZE of any table can take a snapshot at any time.
    /// </summary>
    public const string AwaitOlderSnapshots = """
        DO $$
        DECLARE horizon xid := pg_snapshot_xmax(pg_current_snapshot())::xid;
        BEGIN
            WHILE EXISTS (
                SELECT FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND greatest(age(backend_xmin), age(backend_xid)) > age(horizon))
            LOOP
                PERFORM pg_sleep(0.02), pg_stat_clear_snapshot();
            END LOOP;
        END $$
        """;

    /// <summary>No test but a soak needs a cluster for longer, on the fair clock. Then it ends, and with it what the test waits for.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);
    private readonly ClusterSpec _spec;
    private readonly ClusterPaths _paths;
    private readonly CancellationTokenRegistration _end;
    private Supervisor _supervisor;
    private Task? _ended;
    private bool _isStopped;
    private int _connecting;

    private TestCluster(ClusterSpec spec, ClusterPaths paths, Supervisor supervisor)
    {
        _spec = spec;
        _paths = paths;
        _supervisor = supervisor;
        _end = Tier.IsSoak ? default : Wait.Token(Lifetime).Register(state => _ended = EndAsync((ITestContext)state!), TestContext.Current);
    }

    public ClusterPaths Paths => _paths;

    public Guid Volume => _spec.Volume;

    public Supervisor Supervisor => _supervisor;

    public static async Task<TestCluster> StartAsync(int copies = 3, int groups = 1, int? postgres = null, int replicas = 0, IReadOnlyDictionary<string, string>? parameters = null, Action<ClusterPaths>? prepare = null, int cacheSizeMb = 0, Func<ClusterSpec, ClusterSpec>? change = null)
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-cluster-").FullName;
        File.SetUnixFileMode(folder, (UnixFileMode)0b111_101_101);
        var paths = new ClusterPaths(folder);
        var spec = new ClusterSpec
        {
            Name = "test", Volume = Guid.NewGuid(), Copies = copies, Groups = groups, Postgres = postgres ?? TestMajor.Default, Port = FreePorts.Take(1)[0],
            Replicas = ReplicaSpec.Fill([], replicas), Parameters = parameters ?? new Dictionary<string, string>(), CacheSizeMb = cacheSizeMb,
            Trusts = true,
        };
        spec = change?.Invoke(spec) ?? spec;
        spec.Validate();
        Directory.CreateDirectory(paths.Logs);
        prepare?.Invoke(paths);
        var supervisor = await Supervisor.StartAsync(spec, paths, _ => { }, default);
        var cluster = new TestCluster(spec, paths, supervisor);
        try
        {
            await cluster.WaitForAsync("the cluster to be ready", s => s.Phase == "Ready");
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }

        return cluster;
    }

    /// <summary>For a test that stops two of three copies: the third alone confirms no lease, and its end would close all sessions.</summary>
    public static ClusterSpec WithLongLease(ClusterSpec spec) => spec with { LeaseMs = 600_000 };

    public Task<string> DrillAsync(string kind, string target, long amount = 0) => _supervisor.Drills.RunAsync(kind, target, amount);

    public Task<ClusterStatus> StatusAsync() => _supervisor.StatusAsync();

    public SnapshotClient Snapshots() => new(_spec, _supervisor.Definitions.Where(d => d.Role == "storage").Select(d => (d.Name, d.Endpoint!)), _paths.Identity(_spec));

    /// <summary>As <c>down</c>: the files stay until it is disposed of.</summary>
    public async Task StopAsync()
    {
        if (!_isStopped)
        {
            _isStopped = true;
            await _supervisor.DisposeAsync();
        }
    }

    /// <summary>As <c>down</c> and <c>up</c>; returns how long <c>up</c> took to be ready, on the fair clock.</summary>
    public async Task<TimeSpan> DownAndUpAsync()
    {
        await StopAsync();
        var started = FairClock.Now;
        _supervisor = await Supervisor.StartAsync(ClusterSpec.Load(_paths.Spec) ?? _spec, _paths, _ => { }, default);
        _isStopped = false;
        await WaitForAsync("the cluster to be ready again", s => s.Phase is "Ready" or "Degraded");
        return FairClock.Now - started;
    }

    public Task<ClusterStatus> WaitForAsync(string what, Func<ClusterStatus, bool> condition) =>
        Wait.ForAsync(what, StatusAsync, condition, s => (s.Phase, s.Message), describe: () => Task.FromResult(LogsTail()));

    /// <summary>Without TLS, whose handshake would cost more than most statements. <c>Commands</c> connects with it.</summary>
    /// <param name="database">Its name.</param>
    /// <param name="process">Whose PostgreSQL; null: the primary's.</param>
    public string ConnectionString(string database = "postgres", string? process = null) => new NpgsqlConnectionStringBuilder
    {
        Host = "127.0.0.1", Port = _supervisor.Drills.Find(process ?? "primary")[0].Is.Port, Username = "postgres",
        Database = database, Pooling = false, Timeout = 600, CommandTimeout = 0, KeepAlive = 0,
        SslMode = SslMode.Disable, GssEncryptionMode = GssEncryptionMode.Disable,
    }.ConnectionString;

    /// <summary>A process's metrics, by name with labels.</summary>
    public async Task<Dictionary<string, double>> MetricsAsync(string process)
    {
        using var http = new HttpClient();
        return MetricsText.Parse(await http.GetStringAsync((await StatusAsync()).Processes.Single(p => p.Name == process).Metrics));
    }

    /// <summary>A connection, tried again while the compute starts.</summary>
    public async Task<NpgsqlConnection> ConnectAsync(string database = "postgres", string? process = null)
    {
        Exception? refusal = null;
        return (await Wait.ForAsync(
            $"{process ?? "the primary"} to take a connection", TryAsync, connection => connection is not null,
            describe: () => Task.FromResult($"{refusal?.Message}\n{LogsTail()}")))!;

        async Task<NpgsqlConnection?> TryAsync()
        {
            var connection = new NpgsqlConnection(ConnectionString(database, process));
            try
            {
                await connection.OpenAsync();
                return connection;
            }
            catch (NpgsqlException e)
            {
                refusal = e;
                await connection.DisposeAsync();

                // Many clients together try about as often as one.
                await Task.Delay(10 * Interlocked.Increment(ref _connecting));
                Interlocked.Decrement(ref _connecting);
                return null;
            }
        }
    }

    public async Task ExecuteAsync(string sql, string database = "postgres")
    {
        await using var connection = await ConnectAsync(database);
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    /// <summary>Writes so many million bytes of log that change no page.</summary>
    public Task WriteLogAsync(int megabytes) =>
        ExecuteAsync($"SELECT pg_logical_emit_message(false, 'x', repeat('y', 1000000)) FROM generate_series(1, {megabytes})");

    public async Task<T> QueryAsync<T>(string sql, string database = "postgres", string? process = null)
    {
        await using var connection = await ConnectAsync(database, process);
        await using var command = new NpgsqlCommand(sql, connection);
        return (T)(await command.ExecuteScalarAsync())!;
    }

    /// <summary>Waits for a condition; fails when it does not come.</summary>
    public static Task UntilAsync(Func<Task<bool>> condition, string what) => Wait.UntilAsync(what, condition);

    /// <summary>Writes the parameters file and waits until what it says is in force.</summary>
    public async Task SetParametersAsync(IReadOnlyDictionary<string, string> parameters)
    {
        string hash = ClusterFiles.WriteConfiguration(ClusterSpec.Load(_paths.Spec)! with { Parameters = parameters }, _paths);
        _supervisor.Reload();
        await WaitForAsync("the parameters to be read", s => s.Processes[0].ParametersHash == hash);
    }

    /// <summary>As <c>verify cluster</c>; fails on any difference.</summary>
    public async Task VerifyAsync()
    {
        var (wrong, said) = await CompareAsync();
        Assert.True(wrong == 0, said);
    }

    /// <summary>As <c>verify cluster</c>: how much is wrong, and all that it says.</summary>
    public async Task<(long Wrong, string Said)> CompareAsync()
    {
        var said = new List<string>();
        var status = await WaitForAsync("all copies", s => s.Phase == "Ready");
        using var verifier = new ClusterVerifier(status, ClusterSpec.Load(_paths.Spec) ?? _spec, _paths.Identity(_spec), said.Add);
        await verifier.RunAsync(default);
        Assert.True(verifier.Report.PagesCompared > 2000 * _spec.Copies, "hardly anything was compared");
        return (verifier.Report.Faults, string.Join('\n', said));
    }

    public string LogOf(string name)
    {
        using var stream = new FileStream(_paths.LogOf(name), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }

    /// <summary>Waits for a line: it reaches the file some time after the event.</summary>
    public Task LoggedAsync(string name, string pattern) =>
        UntilAsync(() => Task.FromResult(Regex.IsMatch(LogOf(name), pattern)), $"{name} to log '{pattern}'");

    public async ValueTask DisposeAsync()
    {
        await _end.DisposeAsync();
        await (_ended ?? StopAsync());
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            TestContext.Current.SendDiagnosticMessage(LogsTail());
        }

        Directory.Delete(_paths.Folder, recursive: true);
        Assert.True(_ended is null, "The test took too long; the log has the ends of its processes' logs.");
    }

    private async Task EndAsync(ITestContext test)
    {
        var status = await StatusAsync();
        test.SendDiagnosticMessage($"{test.Test?.TestDisplayName} takes too long: {status.Phase}, {status.Message}\n{LogsTail()}");
        await StopAsync();
    }

    private string LogsTail() => string.Join('\n', Directory.GetFiles(_paths.Logs).Order().SelectMany(file =>
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd().Split('\n').TakeLast(15).Prepend($"== {Path.GetFileName(file)}");
    }));
}
