using System.Diagnostics;
using Redoubt.Local;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>The gateway's baseline: PgBouncer in session mode, in front of the same server.</summary>
internal sealed class PgBouncer : IAsyncDisposable
{
    /// <summary>What a report calls it.</summary>
    public const string Name = "PgBouncer, session mode";

    private const string DebianProgram = "/usr/sbin/pgbouncer";
    private static readonly Spawner Spawner = new();

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-pgbouncer-").FullName;
    private Process? _process;

    private PgBouncer()
    {
    }

    /// <summary>Its path; null when it is not installed.</summary>
    public static string? Program => Tool.Find("pgbouncer") ?? (File.Exists(DebianProgram) ? DebianProgram : null);

    /// <summary>Where clients connect.</summary>
    public int Port { get; } = FreePorts.Take(1)[0];

    /// <summary>Its process id.</summary>
    public int Pid => _process!.Id;

    /// <summary>Starts it and waits until it answers; null when it is not installed.</summary>
    /// <param name="cluster">Has the server and the certificate.</param>
    /// <param name="usesTls">Toward clients and toward the server, as the gateway does for a client that uses TLS.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="CliException">It does not start.</exception>
    public static async Task<PgBouncer?> StartAsync(BenchCluster cluster, bool usesTls, CancellationToken cancellation)
    {
        if (Program is not { } program)
        {
            return null;
        }

        var bouncer = new PgBouncer();
        try
        {
            await bouncer.RunAsync(program, bouncer.Configure(cluster, usesTls), usesTls, cancellation);
            return bouncer;
        }
        catch
        {
            await bouncer.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private string Configure(BenchCluster cluster, bool usesTls)
    {
        string file = Path.Combine(_folder, "pgbouncer.ini"), mode = usesTls ? "require" : "disable";
        foreach (string name in usesTls ? [TlsIdentity.CertificateFile, TlsIdentity.KeyFile] : Array.Empty<string>())
        {
            File.Copy(Path.Combine(cluster.ServerTlsFolder, name), Path.Combine(_folder, name));
        }

        File.WriteAllText(Path.Combine(_folder, "users"), "\"postgres\" \"\"\n");
        File.WriteAllText(file, $"""
            [databases]
            postgres = host=127.0.0.1 port={new Uri(cluster.Status.Endpoints!.Primary!).Port}
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {Port}
            unix_socket_dir =
            auth_type = trust
            auth_file = users
            pool_mode = session
            max_client_conn = 200000
            log_connections = 0
            log_disconnections = 0
            log_stats = 0
            client_tls_sslmode = {mode}
            server_tls_sslmode = {mode}
            {(usesTls ? $"client_tls_cert_file = {TlsIdentity.CertificateFile}\nclient_tls_key_file = {TlsIdentity.KeyFile}" : "")}

            """);
        return file;
    }

    private async Task RunAsync(string program, string configuration, bool usesTls, CancellationToken cancellation)
    {
        // It refuses to run as root. Like the gateway it gets a session of its own, which decides its share of the CPU.
        var account = OsAccount.ForPostgres();
        if (account.MustChange)
        {
            _ = await Tool.RunAsync("chown", ["-R", account.Name, _folder], cancellation: cancellation);
        }

        string[] command = [.. account.Prefix(diesWithUs: true), program, configuration];
        _process = await Spawner.StartAsync(command[0], command[1..], _folder, new Dictionary<string, string>(), ownSession: true);
        var said = _process.StandardError.ReadToEndAsync(CancellationToken.None);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        string address = GatewayBench.ConnectionString(Port, usesTls);
        var answered = BenchSql.UntilDoneAsync(address, "SELECT 1", TimeSpan.FromMinutes(1), stop.Token);
        if (await Task.WhenAny(answered, said) == said)
        {
            await stop.CancelAsync();
            throw new CliException($"PgBouncer did not start: {(await said).Trim().Split('\n')[^1]}");
        }

        await answered;
    }
}
