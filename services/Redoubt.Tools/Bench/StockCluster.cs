using System.Diagnostics;
using Redoubt.Control.Postgres;
using Redoubt.Local;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Zones;
using Redoubt.Postgres;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;
using Redoubt.Tools.Bench.Disks;
using Redoubt.Tools.Bench.Usage;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench;

/// <summary>
/// The comparator: a stock PostgreSQL, with as many streaming standbys as make the same number of durable copies. Clients and standbys come over TCP, as
/// Redoubt's clients and segments do. A standby has the primary's settings, and streams with the TLS that Redoubt's processes use.
/// </summary>
internal sealed class StockCluster : IBenchSide, IAsyncDisposable
{
    private static readonly TimeSpan ReplayDeadline = TimeSpan.FromMinutes(10);

    private readonly BenchOptions _options;
    private readonly string _folder;
    private readonly List<StockPostgres> _standbys = [];
    private readonly Dictionary<string, string> _settings;
    private string? _security;

    private StockCluster(BenchOptions options, string bin)
    {
        (_options, Disks) = (options, new ServerDisks(options.Disks));

        // Beside Redoubt's files: the temporary folder may be on another disk, or in memory.
        _folder = Path.Combine(RepositoryLayout.Home, $"bench-{Environment.ProcessId}-stock-{Path.GetRandomFileName()}");
        Directory.CreateDirectory(_folder);
        File.SetUnixFileMode(_folder, (UnixFileMode)0b111_101_101);

        // A side that stood still for minutes is not to be taken for dead. A checkpoint keeps old WAL files for reuse.
        _settings = new(options.Settings)
        {
            ["wal_sender_timeout"] = "0", ["wal_receiver_timeout"] = "0", ["min_wal_size"] = "1GB", ["unix_socket_directories"] = "",
        };

        // As a good operator would: it shrinks the full-page images that every standby receives.
        _settings.TryAdd(WalCompression.Parameter, WalCompressors.OrOff(WalCompression.Lz4, bin));
        Primary = NewServer(bin, "p");
    }

    /// <summary>Where clients connect.</summary>
    public StockPostgres Primary { get; }

    /// <inheritdoc/>
    public ServerDisks Disks { get; }

    /// <summary>Has the files of all its servers.</summary>
    public string Folder => _folder;

    /// <inheritdoc/>
    public string ConnectionString => ConnectionTo(Primary);

    /// <summary>Npgsql's, to each standby.</summary>
    public IEnumerable<string> Standbys => _standbys.Select(ConnectionTo);

    /// <summary>Makes a primary of its own.</summary>
    public static async Task<StockCluster> StartAsync(BenchOptions options, CancellationToken cancellation)
    {
        var cluster = new StockCluster(options, await PostgresBinaries.EnsureAsync(options.Postgres, cancellation: cancellation));
        try
        {
            await cluster.MountAsync(cluster.Primary);
            await cluster.Primary.InitDbAsync(checksums: false, cancellation);
            await cluster.StartPrimaryAsync(cancellation);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the primary, which is stopped.</summary>
    public Task StartPrimaryAsync(CancellationToken cancellation, bool waitForConnections = true) =>
        Primary.StartAsync(_settings, cancellation, waitForConnections);

    /// <summary>
    /// Adds as many standbys as the options want, as copies of the stopped primary, and starts everything again, commits waiting for as many as they
    /// want. Without any it is a restart.
    /// </summary>
    public async Task AddStandbysAsync(CancellationToken cancellation)
    {
        int count = _options.Standbys;
        if (count > 0)
        {
            _options.Say($"adding {count} streaming standbys");
            string names = string.Join(", ", Enumerable.Range(0, count).Select(i => $"s{i}"));
            _settings["synchronous_standby_names"] = $"ANY {_options.StandbysNeeded} ({names})";
        }

        // The primary is the first copy.
        await AddAsync([.. Enumerable.Range(1, count).Select(ClusterDefinition.ZoneOf)], cancellation);
    }

    /// <summary>Adds a standby that no commit waits for, as a copy of the primary, which stops for it.</summary>
    /// <returns>Npgsql's, to it.</returns>
    public async Task<string> AddStandbyAsync(CancellationToken cancellation)
    {
        await AddAsync([ZoneLinks.ReplicaZone], cancellation);
        return ConnectionTo(_standbys[^1]);
    }

    /// <inheritdoc/>
    public Task CatchUpAsync(CancellationToken cancellation) => CatchUpAsync(ReplayDeadline, cancellation);

    private async Task CatchUpAsync(TimeSpan deadline, CancellationToken cancellation)
    {
        string end = await BenchSql.QueryAsync<string>(ConnectionString, "SELECT pg_current_wal_flush_lsn()::text", cancellation);
        string sql = $"SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND replay_lsn >= '{end}'";
        for (var clock = Stopwatch.StartNew(); await BenchSql.QueryAsync<long>(ConnectionString, sql, cancellation) < _standbys.Count;)
        {
            if (clock.Elapsed > deadline || _standbys.Exists(s => s.ProcessId == 0))
            {
                var standby = _standbys.Find(s => s.ProcessId == 0) ?? _standbys[^1];
                throw new CliException($"A stock standby does not follow its primary: {File.ReadLines(standby.LogFile).LastOrDefault()}");
            }

            await Task.Delay(50, cancellation);
        }
    }

    /// <inheritdoc/>
    public async Task SettleAsync(CancellationToken cancellation)
    {
        await BenchSql.ExecuteAsync(ConnectionString, "CHECKPOINT", cancellation);
        await CatchUpAsync(cancellation);
        await Task.WhenAll(Standbys.Select(standby => BenchSql.ExecuteAsync(standby, "CHECKPOINT", cancellation)));
        CommitTurn.FlushDisks();
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<ProcessRoot>> ProcessesAsync() => Task.FromResult<IReadOnlyList<ProcessRoot>>(
        [new(Primary.ProcessId, Roles.OfStockPrimary), .. _standbys.Select(s => new ProcessRoot(s.ProcessId, Roles.OfStandby))]);

    /// <inheritdoc/>
    public async Task<SideCounters> CountersAsync(CancellationToken cancellation)
    {
        string flushes = Primary.Version >= PgVersion.Pg18 ? "SELECT sum(fsyncs) FROM pg_stat_io WHERE object = 'wal'" : "SELECT wal_sync FROM pg_stat_wal";
        string sql = $"SELECT ARRAY[({flushes})::float8, (SELECT coalesce(sum(pg_wal_lsn_diff(sent_lsn, '0/0')), 0) FROM pg_stat_replication)::float8]";
        double[] counters = await BenchSql.QueryAsync<double[]>(ConnectionString, sql, cancellation);
        return new SideCounters(counters[0], counters[1]);
    }

    /// <summary>SIGKILL for the primary's whole tree, then a start that recovers from the log. Returns when the new server runs; it recovers still.</summary>
    public async Task CrashAsync(Action killed, CancellationToken cancellation)
    {
        ProcessTree.Kill(Primary.ProcessId);
        killed();
        await Primary.StopAsync(fast: false, cancellation);
        await StartPrimaryAsync(cancellation, waitForConnections: false);
    }

    /// <summary>The primary stops in order, or is killed, and the standby that has most of its log is promoted.</summary>
    /// <returns>Npgsql's, to that one; it may not take commits yet.</returns>
    public async Task<string> PromoteAsync(bool isPlanned, CancellationToken cancellation)
    {
        if (!isPlanned)
        {
            ProcessTree.Kill(Primary.ProcessId);
        }

        await Primary.StopAsync(fast: isPlanned, cancellation);
        const string Received = "SELECT pg_wal_lsn_diff(pg_last_wal_receive_lsn(), '0/0')::bigint";
        var received = await Task.WhenAll(
            Standbys.Select(async s => (Standby: s, Log: await BenchSql.QueryAsync<long>(s, Received, cancellation))));
        string next = received.MaxBy(r => r.Log).Standby;
        await BenchSql.ExecuteAsync(next, "SELECT pg_promote(wait => false)", cancellation);
        return next;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Disks.Unthrottle();
        try
        {
            await Primary.DisposeAsync();
            foreach (var standby in _standbys)
            {
                await standby.DisposeAsync();
            }
        }
        finally
        {
            await Disks.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private static string ConnectionTo(StockPostgres server) => LocalDatabase.ConnectionString(server.Port);

    private StockPostgres NewServer(string bin, string name) =>
        new((PgVersion)_options.Postgres, bin, Path.Combine(_folder, name)) { TcpPort = FreePorts.Take(1)[0] };

    private async Task MountAsync(StockPostgres server)
    {
        await Disks.AddAsync(server.Folder);
        _ = server.MakeFolder("");
    }

    /// <summary>Stops the primary, copies it for a standby in each of the zones, and waits until all of them stream.</summary>
    private async Task AddAsync(string[] zones, CancellationToken cancellation)
    {
        await CatchUpAsync(cancellation);
        await Primary.StopAsync(fast: true, cancellation);
        _security ??= _options.WithoutTls ? "sslmode=disable" : RequireTls();
        int first = _standbys.Count;
        foreach (string _ in zones)
        {
            var standby = NewServer(Primary.BinFolder, $"s{_standbys.Count}");
            _standbys.Add(standby);
            await MountAsync(standby);
            standby.CopyDataFrom(Primary.DataFolder);
            await File.WriteAllTextAsync(Path.Combine(standby.DataFolder, "standby.signal"), "", cancellation);
            standby.OwnData();
        }

        await StartPrimaryAsync(cancellation);
        foreach (var (i, zone) in zones.Index())
        {
            int port = _options.Zones?.Links.Route(zone, ZoneLinks.PrimaryZone, Primary.Port) ?? Primary.Port;
            var settings = new Dictionary<string, string>(_settings)
            {
                ["synchronous_standby_names"] = "",
                ["primary_conninfo"] = $"host={Primary.Host} port={port} user=postgres application_name=s{first + i} {_security}",
            };
            await _standbys[first + i].StartAsync(settings, cancellation);
        }

        // Writing the copied files back would delay WAL flushes.
        await CatchUpAsync(TimeSpan.FromMinutes(1), cancellation);
        CommitTurn.FlushDisks();
    }

    /// <summary>Lets the stopped primary take replication connections only with mutual TLS 1.3. Its copies inherit the files.</summary>
    /// <returns>What a standby adds to its connection string.</returns>
    private string RequireTls()
    {
        var now = DateTimeOffset.UtcNow;
        var root = CertificateAuthority.Create("benchmark CA", now, CertificateAuthority.Lifetime);
        using var authority = CertificateAuthority.Load(root.Certificate, root.Key);
        var issued = authority.Issue("stock", Guid.NewGuid().ToString("D"), serves: true, now, CertificateAuthority.Lifetime);
        ClusterCertificates.Write(Primary.DataFolder, issued, root.Certificate);
        File.WriteAllText(
            Path.Combine(Primary.DataFolder, "pg_hba.conf"),
            "host all all 127.0.0.1/32 trust\nhostssl replication all 127.0.0.1/32 trust clientcert=verify-ca\n");
        Primary.OwnData();
        var (trusted, certificate, key) = (TlsIdentity.AuthoritiesFile, TlsIdentity.CertificateFile, TlsIdentity.KeyFile);
        (_settings["ssl"], _settings["ssl_min_protocol_version"]) = ("on", "TLSv1.3");
        (_settings["ssl_ca_file"], _settings["ssl_cert_file"], _settings["ssl_key_file"]) = (trusted, certificate, key);
        return $"sslmode=verify-ca sslrootcert={trusted} sslcert={certificate} sslkey={key}";
    }
}
