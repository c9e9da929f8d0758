using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Redoubt.Processes;
using static Redoubt.Cluster.Tests.Imports.SourceServer;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>A server as teams have them: more databases than PostgreSQL's default limits allow, no superuser, and certificates.</summary>
[Full]
public sealed class HostedSourceTests
{
    private const string Name = "many";
    private const int Databases = 11;

    [Fact]
    public async Task Many_databases_move_in_and_back_without_a_superuser_by_a_client_certificate()
    {
        await using var source = await StartAsync(17);
        string pem = await RequireCertificateAsync(source);
        await source.RestartAsync(
            "ssl=on", $"ssl_cert_file={pem}", $"ssl_key_file={pem}", $"ssl_ca_file={pem}", "max_replication_slots=20", "max_wal_senders=20",
            "max_logical_replication_workers=20", "max_worker_processes=24");
        for (int i = 1; i <= Databases; i++)
        {
            await source.ExecuteAsync($"CREATE DATABASE d{i} OWNER {Admin}");
            await source.ExecuteAsync("CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES", $"d{i}", Admin);
        }

        await using var clusters = new CommandClusters();
        string from = $"host=127.0.0.1 port={source.Port} user={Admin} sslmode=verify-full sslrootcert='{pem}' sslcert='{pem}' "
            + $"sslkey='{pem}' application_name=move target_session_attrs=read-write options=-cwork_mem=8MB";
        await clusters.OnAsync(Name, "import", "start", "--from", from, "--postgres", "18", "--copies", "1", "--port", Commands.FreePort());
        await clusters.OnAsync(Name, "import", "cutover", "--reverse");
        await clusters.SqlAsync(Name, "INSERT INTO t DEFAULT VALUES", "d9");
        await clusters.OnAsync(Name, "import", "rollback");

        Assert.Equal(3, await source.QueryAsync<long>("SELECT sum(id) FROM t", "d9"));
    }

    /// <returns>A file with one self-signed certificate and its key, which serves both sides.</returns>
    private static async Task<string> RequireCertificateAsync(SourceServer server)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest($"CN={Admin}", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        string pem = Path.Combine(server.Postgres.DataFolder, "both.pem");
        await File.WriteAllLinesAsync(pem, [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
        File.SetUnixFileMode(pem, UnixFileMode.UserRead);
        NativeFile.ChangeOwner(pem, OsAccount.ForPostgres("postgres"));
        await File.WriteAllLinesAsync(
            Path.Combine(server.Postgres.DataFolder, "pg_hba.conf"), ["local all all trust", "hostssl all all 127.0.0.1/32 cert"]);
        return pem;
    }
}
