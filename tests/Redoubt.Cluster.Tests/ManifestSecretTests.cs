using System.Text;
using System.Text.Json;
using Npgsql;
using Redoubt.Cluster.Tests.S3;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol.Tls;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>The Secrets in a manifest's file are in force, as clients and the object store see it.</summary>
public sealed class ManifestSecretTests : IAsyncDisposable
{
    private static readonly string ArchiveKey = new('a', 64);
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-home-").FullName;
    private readonly StringBuilder _said = new();

    public ManifestSecretTests() => File.SetUnixFileMode(_home, (UnixFileMode)0b111_101_101);

    private string Shop => Path.Combine(_home, "shop");

    public async ValueTask DisposeAsync()
    {
        await StopAsync(Directory.GetDirectories(_home));
        Directory.Delete(_home, recursive: true);
    }

    [Fact]
    public async Task Passwords_certificates_and_stores_follow_their_Secrets_and_no_value_gets_out()
    {
        await using var s3 = await S3Server.StartAsync();
        using CertificateAuthority servers = Authority("servers"), staff = Authority("staff");
        var (now, lifetime) = (DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        IssuedCertificate server = servers.IssueForHosts(["127.0.0.1"], now, lifetime);
        IssuedCertificate analyst = staff.Issue("analyst", Guid.NewGuid().ToString(), serves: false, now, lifetime);
        using var front = new TlsFront(s3.Endpoint, server);
        string store = $"{{url: s3://{S3Server.Bucket}/shop, endpoint: '{front.Endpoint}', "
            + "secretName: keys, encryptionSecretName: key, caSecretName: ca}";
        string StoreSecrets(string secretKey) => Secret("keys", ("AWS_ACCESS_KEY_ID", S3Server.Key), ("AWS_SECRET_ACCESS_KEY", secretKey))
            + Secret("key", ("key", ArchiveKey)) + Secret("ca", ("ca.crt", Pem("servers")));
        string spec = $$"""
            storage: {copies: 1}
            gateway: {}
            roles: [{name: clerk}, {name: analyst}]
            postgres: {pgHBA: [hostssl all analyst 127.0.0.1/32 cert, host all all 127.0.0.1/32 scram-sha-256]}
            tls: {secretName: server, clientCASecretName: staff}
            objectStore: {{store}}
            """;
        string Passwords(string word) => Secret("shop-superuser", ("password", $@"{word}:\é@"))
            + Secret("shop-app", ("password", $"{word}-app\n")) + Secret("shop-roles", ("clerk", $"{word}-clerk"));

        // Wrong keys, and no certificates yet.
        await ApplyAsync("shop", spec, Passwords("hunter1") + StoreSecrets("hunter1"), "up", "--dir", Shop, "--start-over");
        Assert.Contains("spec.tls.secretName: the Secret server is not in", _said.ToString(), StringComparison.Ordinal);
        await AssertPasswordsAsync("hunter1");

        string certificates = Secret("server", ("tls.crt", server.Certificate), ("tls.key", server.Key))
            + Secret("staff", ("ca.crt", Pem("staff")));
        await ApplyAsync("shop", spec, Passwords("hunter2") + StoreSecrets(S3Server.Key) + certificates, "up", "--dir", Shop);
        string printed = _said.ToString().Split('\n')
            .Last(line => line.StartsWith("postgresql://", StringComparison.Ordinal)).Split(' ')[0];
        var psql = await Tool.RunAsync(PostgresBinaries.RequireClient("psql", 17), ["-wXc", "CREATE TABLE t AS SELECT 42 AS i", printed]);
        Assert.True(psql.ExitCode == 0, psql.Error);
        await Wait.UntilAsync("the new password", () => LogsInAsync("Username=clerk;Password=hunter2-clerk"));
        await Wait.UntilAsync(
            "the archive", async () => (await s3.Client.ListObjectsV2Async(new() { BucketName = S3Server.Bucket })).KeyCount > 0);

        await StopAsync(Shop);
        _ = _said.Append(await SucceedAsync("up", "--dir", Shop, "--detach"));
        await AssertPasswordsAsync("hunter2");
        await File.WriteAllTextAsync(Path.Combine(_home, "analyst.pem"), $"{analyst.Certificate}\n{analyst.Key}");
        string verified = $"SslMode=VerifyFull;RootCertificate={_home}/servers.pem";
        Assert.True(await LogsInAsync($"Username=analyst;{verified};SslCertificate={_home}/analyst.pem;SslKey={_home}/analyst.pem"));
        string? gateway = (await ClusterStatusAsync(Shop)).Endpoints!.Gateway;
        Assert.True(await LogsInAsync($"Username=app;Password=hunter2-app;{verified}", gateway));

        _ = await SucceedAsync("branch", "create", "dev", "--dir", Shop);
        string branch = (await SucceedAsync("uri", "--branch", "dev", "--dir", Shop)).Trim();
        Assert.True(await LogsInAsync($"Password={LocalDatabase.Parse(branch).Password};Timeout=120", branch));
        Assert.False(await LogsInAsync("Username=app;Password=hunter2-app;Timeout=120", branch));

        await Wait.UntilAsync("the table to be restorable", async () => (await ClusterStatusAsync(Shop)).Processes
            .Any(process => process.Segments is [{ Archive: { Window.From: not null, LagMs: 0 } }]));
        _ = _said.Append(JsonSerializer.Serialize(await ClusterStatusAsync(Shop), ClusterSpec.Json));
        await StopAsync(Shop);
        string[] values = ["hunter1", "hunter2", ArchiveKey, S3Server.Key, server.Key.Split('\n')[1]];
        Assert.DoesNotContain(values, _said.ToString().Contains);
        var holders = await Tool.RunAsync("grep", ["-rlF", "-D", "skip", "-e", string.Join('\n', values), Shop]);
        Assert.All(
            holders.Output.Trim().Split('\n'),
            file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file)));
        _ = await SucceedAsync("down", "--destroy", "--force", "--dir", Shop);
        Assert.False(Directory.Exists(Shop));

        var plain = await RunAsync("restore", "--from", s3.Url("shop"), "--as", "shop", "--as-dir", Shop);
        Assert.Contains("encrypted", plain.Error, StringComparison.Ordinal);
        string secrets = StoreSecrets(S3Server.Key) + Secret("rescued-app", ("password", "hunter3"));
        spec = "postgres: {pgHBA: [host all app 127.0.0.1/32 scram-sha-256]}\nbootstrap: {restore: {objectStore: " + store + "}}";
        await ApplyAsync("rescued", spec, secrets, "restore", "--as-dir", Shop);
        Assert.Equal("42", (await SucceedAsync("psql", "--dir", Shop, "--", "-XAtd", "app", "-c", "TABLE t")).Trim());
        Assert.True(await LogsInAsync("Username=app;Password=hunter3"));
        Assert.False(await LogsInAsync("Username=app;Password=hunter2-app"));
    }

    private static string Secret(string name, params (string Key, string Value)[] values) =>
        $"\n---\napiVersion: v1\nkind: Secret\nmetadata: {{name: {name}}}\ndata:"
        + string.Concat(values.Select(entry => $"\n  {entry.Key}: {Convert.ToBase64String(Encoding.UTF8.GetBytes(entry.Value))}"));

    private CertificateAuthority Authority(string name)
    {
        var made = CertificateAuthority.Create(name, DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        File.WriteAllText(Path.Combine(_home, $"{name}.pem"), made.Certificate);
        return CertificateAuthority.Load(made.Certificate, made.Key);
    }

    private string Pem(string authority) => File.ReadAllText(Path.Combine(_home, $"{authority}.pem"));

    private async Task ApplyAsync(string name, string spec, string secrets, params string[] command)
    {
        string file = Path.Combine(_home, "manifest.yaml");
        await File.WriteAllTextAsync(
            file,
            $"apiVersion: redoubt.dev/v1alpha1\nkind: DatabaseCluster\nmetadata: {{name: {name}}}\n"
            + $"spec:\n{spec}".ReplaceLineEndings("\n  ") + secrets);
        var run = await RunAsync([.. command, "-f", file, "--port", FreePort(), "--detach"]);
        Assert.True(run.ExitCode == 0, run.Error + run.Output);
        _ = _said.Append(run.Error).Append(run.Output);
    }

    private async Task AssertPasswordsAsync(string word)
    {
        Assert.True(await LogsInAsync($@"Password={word}:\é@"));
        Assert.True(await LogsInAsync($"Username=app;Password={word}-app"));
        Assert.True(await LogsInAsync($"Username=clerk;Password={word}-clerk"));
        Assert.False(await LogsInAsync("Username=clerk;Password=other"));
    }

    private async Task<bool> LogsInAsync(string settings, string? uri = null)
    {
        try
        {
            await using var connection = new NpgsqlConnection($"{ConnectionString(uri ?? await UriAsync(Shop))};{settings}");
            await connection.OpenAsync();
            return true;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InvalidPassword)
        {
            return false;
        }
    }
}
