using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>psql logs in with a certificate, from a CA that a Secret holds.</summary>
[Collection(Collections.Small)]
public sealed class ClientCertificateTests(InstalledFixture installed, SmallFixture shared) : IDisposable
{
    private const string Admitted = "gauss|t|/CN=gauss\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-e2e-clients").FullName;

    private Target Target => installed.Target;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Clients_show_psql_certificates_of_the_authority_that_the_spec_names()
    {
        Assert.SkipWhen(Tool.OnPath("psql") is null, "psql is not installed: apt-get install postgresql-client");
        var database = await shared.DatabaseAsync();
        await database.SqlAsync("select 1"); // the Service leads there a moment after the pod is ready
        var app = await Target.Client.ReadNamespacedSecretAsync("small-app", database.Namespace);
        await File.WriteAllBytesAsync(Path.Combine(_folder, "ca.crt"), app.Data["ca.crt"]);
        using var stranger = Authority.Create("Stranger");
        Assert.Equal(Admitted, await AskAsync(database, shared.Staff, "gauss"));
        Assert.Contains("certificate authentication failed", await AskAsync(database, shared.Staff, "euler"), StringComparison.Ordinal);
        Assert.Contains("unknown ca", await AskAsync(database, stranger, "gauss"), StringComparison.Ordinal);
        Assert.Contains("requires a valid client certificate", await AskAsync(database, null, "gauss"), StringComparison.Ordinal);

        // Another authority for clients is in force without a restart.
        var pods = await PodIdsAsync(database);
        var change = new { stringData = new Dictionary<string, string> { ["ca.crt"] = stranger.ExportCertificatePem() } };
        await Target.Client.PatchNamespacedSecretAsync(new V1Patch(change, V1Patch.PatchType.MergePatch), "staff", database.Namespace);
        await database.UntilAsync("the new CA to be in force", async () => await AskAsync(database, stranger, "gauss") == Admitted);
        Assert.Equal(pods, await PodIdsAsync(database));
    }

    private static async Task<HashSet<string>> PodIdsAsync(Database database) =>
        [.. (await database.LivingPodsAsync()).Select(pod => pod.Uid())];

    private async Task<string> AskAsync(Database database, X509Certificate2? signer, string name)
    {
        var (host, port) = await Target.ReachAsync(database.Namespace, "small-rw")
            ?? throw new InvalidOperationException("small-rw leads nowhere");
        string address = $"host={host} port={port} dbname=app user=gauss sslmode=verify-ca sslrootcert={_folder}/ca.crt";
        string keyFile = Path.Combine(_folder, "client.key");
        if (signer is not null)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            using var certificate = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256)
                .Create(signer, DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1), RandomNumberGenerator.GetBytes(8));
            await File.WriteAllTextAsync(Path.Combine(_folder, "client.crt"), certificate.ExportCertificatePem());
            await File.WriteAllTextAsync(keyFile, key.ExportPkcs8PrivateKeyPem());
            File.SetUnixFileMode(keyFile, UnixFileMode.UserRead);
            address += $" sslcert={_folder}/client.crt sslkey={keyFile}";
        }

        const string WhoAmI = "select current_user, ssl, client_dn from pg_stat_ssl where pid = pg_backend_pid()";
        string answer = await Tool.RunAsync("psql", [address, "-wXAtc", WhoAmI], mayFail: true);
        File.Delete(keyFile);
        return answer;
    }
}
