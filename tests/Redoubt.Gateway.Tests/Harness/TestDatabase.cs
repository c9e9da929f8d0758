using System.Net;
using System.Numerics;
using Npgsql;
using Redoubt.Control.Gateway;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Gateway.Tests.Harness;

/// <summary>A stock PostgreSQL with TLS. <c>postgres</c> is trusted; <c>app</c> has <see cref="Password"/>, and uses SCRAM.</summary>
internal sealed class TestDatabase : IAsyncDisposable
{
    public const string Password = "secret";

    private TestDatabase(StockPostgres server) => Server = server;

    public StockPostgres Server { get; }

    /// <summary>Parameters for the next start.</summary>
    public Dictionary<string, string> Settings { get; } = new()
    {
        ["ssl"] = "on",
        ["ssl_cert_file"] = "tls.crt",
        ["ssl_key_file"] = "tls.key",
        ["fsync"] = "off",
        ["shared_buffers"] = "16MB",
    };

    /// <param name="major">17 to 19.</param>
    /// <param name="configure">May change <see cref="Settings"/>, or preload a library through the server's environment.</param>
    /// <param name="hba">Lines of pg_hba.conf before the last, which demands SCRAM of everybody. User columns hold plain names.</param>
    public static async Task<TestDatabase> CreateAsync(int major, Action<TestDatabase>? configure = null, string hba = "")
    {
        string bin = await PostgresBinaries.EnsureAsync(major);
        var server = new StockPostgres((PgVersion)major, bin, ScratchFolder.Create("redoubt-gateway-")) { TcpPort = FreePorts.Take(1)[0] };
        var database = new TestDatabase(server);
        DataFolders.Copy(await InitDbTemplate.GetAsync(major), server.DataFolder);
        TestCertificates.WriteServer(server.DataFolder);
        await File.WriteAllTextAsync(
            Path.Combine(server.DataFolder, "pg_hba.conf"), $"host all postgres all trust\n{hba}\nhost all all all scram-sha-256\n");
        server.OwnData();
        configure?.Invoke(database);
        await database.StartAsync();
        await database.ExecuteAsync($"create role app login password '{Password}'; grant all on schema public to app");
        return database;
    }

    public Task StartAsync() => Server.StartAsync(Settings, default);

    /// <param name="fast">False: as in a crash.</param>
    public Task StopAsync(bool fast = true) => Server.StopAsync(fast, default);

    /// <summary>Runs SQL as the superuser, not through a gateway.</summary>
    public Task ExecuteAsync(string sql) => Server.ExecuteAsync(sql, default);

    /// <inheritdoc cref="ExecuteAsync"/>
    public Task<string?> ScalarAsync(string sql) => Server.ScalarAsync(sql, default);

    /// <summary>What an agent tells a gateway about all roles.</summary>
    public async Task<Logins> ReadLoginsAsync()
    {
        await using var connection = new NpgsqlConnection(Server.ConnectionString() + ";SSL Mode=Disable");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(
            "select user_name, type, database, address, netmask, auth_method from pg_hba_file_rules order by rule_number; "
            + "select rolname::text, rolpassword, rolvaliduntil from pg_authid where rolcanlogin",
            connection);
        await using var rows = await command.ExecuteReaderAsync();
        List<(string[] Users, HbaRule Rule)> lines = [];
        while (await rows.ReadAsync())
        {
            string[] databases = (string[])rows[2];
            string address = rows[4] is string mask
                ? $"{rows[3]}/{IPAddress.Parse(mask).GetAddressBytes().Sum(b => BitOperations.PopCount(b))}"
                : (string)rows[3];
            var names = databases.Contains("all") ? null : databases.Except(["replication"]).ToArray();
            var rule = new HbaRule((string)rows[1], names, address, (string)rows[5]) { Replication = databases.Contains("replication") };
            lines.Add(((string[])rows[0], rule));
        }

        await rows.NextResultAsync();
        List<RoleLogin> roles = [];
        while (await rows.ReadAsync())
        {
            string? verifier = rows[1] is string text && text.StartsWith("SCRAM", StringComparison.Ordinal) ? text : null;
            roles.Add(new RoleLogin((string)rows[0], true, verifier, RulesOf((string)rows[0]))
            {
                HasMd5Password = rows[1] is string && verifier is null,
                ValidUntil = rows[2] as DateTime?,
            });
        }

        return new Logins(roles, RulesOf("all"));

        HbaRule[] RulesOf(string role) => [.. lines.Where(l => l.Users.Contains("all") || l.Users.Contains(role)).Select(l => l.Rule)];
    }

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        Directory.Delete(Server.Folder, recursive: true);
    }
}
