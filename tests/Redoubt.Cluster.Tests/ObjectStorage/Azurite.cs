using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Azure.Core.Pipeline;
using Azure.Storage;
using Azure.Storage.Blobs;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol.Tls;

namespace Redoubt.Cluster.Tests.ObjectStorage;

/// <summary>Microsoft's emulator of Blob Storage on loopback, with TLS and one container. It takes its account's key and tokens.</summary>
internal sealed class Azurite : IAsyncDisposable
{
    public const string Place = "azure://acme/backups";
    private readonly int _port = FreePorts.Take(1)[0];
    private readonly HttpClient _http;
    private readonly Process _process;

    private Azurite(string node, string script)
    {
        var (now, lifetime) = (DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        var root = CertificateAuthority.Create("azurite", now, lifetime);
        using var authority = CertificateAuthority.Load(root.Certificate, root.Key);
        var issued = authority.IssueForHosts(["127.0.0.1"], now, lifetime);
        Certificate = X509Certificate2.CreateFromPem(issued.Certificate, issued.Key);
        File.WriteAllText(Path.Combine(Folder, "ca.crt"), root.Certificate);
        File.WriteAllText(Path.Combine(Folder, "tls.pem"), $"{issued.Certificate}\n{issued.Key}");
        File.WriteAllText(KeyFile, Key + "\n");
        _http = new HttpClient(new SocketsHttpHandler
        {
            SslOptions = { RemoteCertificateValidationCallback = (_, shown, _, _) => Certificate.Equals(shown) },
        });
        Container = new BlobContainerClient(
            new Uri($"{Endpoint}/backups"),
            new StorageSharedKeyCredential("acme", Key),
            new BlobClientOptions(BlobClientOptions.ServiceVersion.V2026_02_06) { Transport = new HttpClientTransport(_http) });
        string command = "exec \"$0\" \"$1\" --disableTelemetry --silent --inMemoryPersistence --oauth basic --cert tls.pem --key tls.pem "
            + $"--blobHost 127.0.0.1 --blobPort {_port} >>log 2>&1";
        File.WriteAllText(Path.Combine(Folder, "log"), "");
        _process = Process.Start(new ProcessStartInfo("sh", ["-c", command, node, script])
        {
            WorkingDirectory = Folder,
            Environment = { ["AZURITE_ACCOUNTS"] = $"acme:{Key}" },
        })!;
    }

    /// <summary>Has <see cref="KeyFile"/> and <c>ca.crt</c>, and is deleted with the server.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("redoubt-azurite-").FullName;

    public string Key { get; } = Convert.ToBase64String(RandomNumberGenerator.GetBytes(64));

    public string KeyFile => Path.Combine(Folder, "AZURE_STORAGE_KEY");

    public string Endpoint => $"https://127.0.0.1:{_port}/acme";

    /// <summary>With its key, for another server that the same CA is to vouch for.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>For what the account's owner does.</summary>
    public BlobContainerClient Container { get; }

    private string Log => File.ReadAllText(Path.Combine(Folder, "log"));

    /// <summary>Starts it; skips the test where Node.js cannot be had.</summary>
    public static async Task<Azurite> StartAsync()
    {
        var (node, script) = await SharedSetup.RunAsync(InstallAsync);
        var server = new Azurite(node, script);
        try
        {
            await Wait.UntilAsync(
                "Azurite to listen", () => server._process.HasExited || server.Log.Contains("listens on", StringComparison.Ordinal));
            Assert.False(server._process.HasExited, server.Log);
            await server.Container.CreateAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public string UrlWithoutKey(string prefix) => $"{Place}/{prefix}?endpoint={Endpoint}&ca={Folder}/ca.crt";

    public string Url(string prefix) => $"{UrlWithoutKey(prefix)}&credentials={Folder}";

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _http.Dispose();
        Certificate.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private static async Task<(string Node, string Script)> InstallAsync()
    {
        string node = await CondaForge.RequireAsync("node", "nodejs", "nodejs=26");
        string npm = await CondaForge.RequireAsync("npm", "nodejs", "nodejs=26");
        var version = Version.Parse((await Tool.RunAsync(node, ["-p", "process.versions.node"])).Output);
        Assert.SkipWhen(version.Major < 26, $"The tests need Node.js 26, not {version}; install it, or micromamba to fetch it");
        var install = await Tool.RunAsync(
            "env",
            [
                $"PATH={Path.GetDirectoryName(npm)}:{Environment.GetEnvironmentVariable("PATH")}",
                Path.Combine(RepositoryLayout.Root, "tests/azurite/install.sh"),
            ]);
        Assert.True(install.ExitCode == 0, $"npm could not install Azurite: {install.Error}");
        return (node, install.Output.Trim());
    }
}
