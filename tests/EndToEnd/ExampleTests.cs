using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s;
using k8s.Models;
using Redoubt.Shared;

namespace Redoubt.EndToEnd;

/// <summary>Examples that no other test is about.</summary>
public sealed class ExampleTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Fact]
    public async Task Replicas_of_the_example_are_read_and_kubectl_redoubt_makes_one_the_primary()
    {
        var clock = Stopwatch.StartNew();
        var shop = new Database(Target, $"{installed.Namespace}-replicas", "shop");
        await Target.MakeNamespaceAsync(shop.Namespace);
        await shop.ApplyAsync(Small(await ReadAsync("replicas.yaml")));
        await shop.IsWholeAsync();
        await HasReplicasAsync();
        Console.WriteLine($"two replicas after {clock.Elapsed.TotalSeconds:0.0} s");
        await shop.SqlAsync("create table orders as select i from generate_series(1, 1000) i");
        await shop.UntilAsync(
            "the rows on a replica",
            async () =>
            {
                await using var connection = await shop.ConnectAsync(service: "ro");
                await using var command = new Npgsql.NpgsqlCommand("select count(*) from orders where pg_is_in_recovery()", connection);
                return await command.ExecuteScalarAsync() is 1000L;
            });

        var before = (string)(await shop.ReadAsync())["status"]!["primary"]!;
        clock.Restart();
        Assert.Contains("is the primary", await shop.PluginAsync("promote", "shop"));
        Console.WriteLine($"kubectl redoubt promote: {clock.Elapsed.TotalSeconds:0.0} s");
        Assert.NotEqual(before, (string)(await shop.ReadAsync())["status"]!["primary"]!);
        Assert.Equal(1000L, await shop.SqlAsync("select count(*) from orders"));
        await HasReplicasAsync();
        Assert.Matches(@"shop-compute-\d+ +primary", await shop.PluginAsync("status", "shop"));
        Assert.Contains("database system is ready", await shop.PluginAsync("logs", "shop"));
        var report = Path.Combine(Path.GetTempPath(), $"{shop.Namespace}.tar.gz");
        await shop.PluginAsync("report", "shop", report);
        var files = await Tool.RunAsync("tar", ["-tzf", report]);
        File.Delete(report);
        Assert.Contains("shop-report/operator-redoubt-", files);
        await shop.DeleteNamespaceAsync();

        Task HasReplicasAsync() => shop.UntilAsync(
            "two replicas", async () => (string?)(await shop.ReadAsync())["status"]!["replicasReady"] == "2/2");
    }

    /// <summary>There is no cert-manager here: the test signs what is asked for.</summary>
    [Fact]
    public async Task Clients_are_shown_a_certificate_of_the_companys_authority()
    {
        await using var store = await Target.StartS3Async();
        var ledger = new Database(Target, $"{installed.Namespace}-authority", "ledger");
        await Target.MakeNamespaceAsync(ledger.Namespace);
        using var authority = Authority.Create("Example Corporation");
        await Target.KubectlAsync("""
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: certificates.cert-manager.io}
            spec:
              group: cert-manager.io
              scope: Namespaced
              names: {kind: Certificate, listKind: CertificateList, plural: certificates, singular: certificate}
              versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
            """, "apply", "-f", "-");
        await Target.KubectlAsync(null, "-n", ledger.Namespace, "create", "configmap", "corporate-ca", $"--from-literal=ca.crt={authority.ExportCertificatePem()}");
        await Target.KubectlAsync(null, "-n", ledger.Namespace, "create", "secret", "generic", "backups", $"--from-literal=AWS_ACCESS_KEY_ID={S3Server.Key}", $"--from-literal=AWS_SECRET_ACCESS_KEY={S3Server.Key}");
        await ledger.ApplyAsync(BackupTests.Example("own-authority.yaml", store).Replace("https://minio.example.com:9000", store.Endpoint));

        V1Secret? signed = null;
        await ledger.UntilAsync(
            "the request for a certificate",
            async () =>
            {
                var asked = System.Text.Json.JsonSerializer.SerializeToNode(await Target.Client.GetNamespacedCustomObjectAsync("cert-manager.io", "v1", ledger.Namespace, "certificates", "ledger-server"))!["spec"]!;
                signed = Sign(authority, asked);
                return true;
            });
        await Target.Client.CreateNamespacedSecretAsync(signed!, ledger.Namespace);
        await ledger.IsWholeAsync();
        await using var connection = await ledger.ConnectPatientlyAsync(authorities: authority.ExportCertificatePem());
        await ledger.UntilAsync("archiving", async () => (await ledger.ConditionAsync("Archiving")).Status == "True");
        await ledger.DeleteNamespaceAsync();
    }

    private static V1Secret Sign(X509Certificate2 authority, System.Text.Json.Nodes.JsonNode asked)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=ledger", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var name in asked["dnsNames"]!.AsArray())
        {
            names.AddDnsName((string)name!);
        }
        foreach (var address in asked["ipAddresses"]?.AsArray() ?? [])
        {
            names.AddIpAddress(IPAddress.Parse((string)address!));
        }
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.Create(authority, DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1), RandomNumberGenerator.GetBytes(8));
        return new V1Secret
        {
            Metadata = new V1ObjectMeta { Name = (string)asked["secretName"]!, Labels = asked["secretTemplate"]!["labels"]!.AsObject().ToDictionary(l => l.Key, l => (string)l.Value!) },
            Type = "kubernetes.io/tls",
            Data = new Dictionary<string, byte[]>
            {
                ["tls.crt"] = Encoding.UTF8.GetBytes(certificate.ExportCertificatePem()), ["tls.key"] = Encoding.UTF8.GetBytes(key.ExportPkcs8PrivateKeyPem()),
                ["ca.crt"] = Encoding.UTF8.GetBytes(authority.ExportCertificatePem()),
            },
        };
    }

    private static Task<string> ReadAsync(string file) => File.ReadAllTextAsync(Path.Combine(Repository.Root, "examples", file));

    private static string Small(string yaml) => yaml.Replace("copies: 3", "copies: 1").Replace("requests: {cpu: 500m, memory: 1Gi}", "requests: {cpu: 50m, memory: 256Mi}")
        .Replace("requests: {cpu: 250m, memory: 512Mi}", "requests: {cpu: 50m, memory: 128Mi}").Replace("size: 10Gi", "size: 1Gi");
}
