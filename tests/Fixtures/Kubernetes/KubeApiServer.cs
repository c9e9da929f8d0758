using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Redoubt.Local.Children;

namespace Redoubt.Shared;

/// <summary>A real kube-apiserver with its etcd on loopback. It enforces RBAC and the permissions of owner references.</summary>
internal sealed class KubeApiServer : IDisposable
{
    /// <summary>Runs a program until standard input closes, so that none outlives a suite that is killed.</summary>
    private const string Guard = """trap 'exit 1' CHLD; "$0" "$@" >>log 2>&1 </dev/null & read -r _; kill -9 $!; wait""";

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-kube-").FullName;
    private readonly int[] _ports = FreePorts.Take(3);
    private readonly List<Process> _processes = [];

    public KubeApiServer() => Admin = new HttpClient(NewHandler())
    {
        BaseAddress = Address, DefaultRequestHeaders = { Authorization = new("Bearer", AdminToken) },
    };

    /// <summary>Self-signed, for 127.0.0.1: the API server's, and that of the servers that tests put beside it.</summary>
    public static X509Certificate2 Certificate { get; } = MakeCertificate();

    /// <summary>The certificate as a kubeconfig or a webhook's configuration takes it.</summary>
    public static string CaBundle => Convert.ToBase64String(Encoding.ASCII.GetBytes(Certificate.ExportCertificatePem()));

    public Uri Address => new($"https://127.0.0.1:{_ports[2]}");

    public Uri EtcdAddress => new($"http://127.0.0.1:{_ports[0]}");

    public string AdminToken { get; } = Guid.NewGuid().ToString("N");

    /// <summary>A client with the administrator's token.</summary>
    public HttpClient Admin { get; }

    private string AdminKubeconfig => Path.Combine(_folder, "admin.conf");

    /// <summary>A handler that trusts <see cref="Certificate"/> alone.</summary>
    public static SocketsHttpHandler NewHandler() => new()
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        SslOptions =
        {
            CertificateChainPolicy = new()
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                CustomTrustStore = { Certificate },
            },
        },
    };

    /// <summary>The text of a kubeconfig with one context, <c>test</c>.</summary>
    public static string Kubeconfig(Uri server, string token) => $$$"""
        apiVersion: v1
        kind: Config
        clusters:
          - name: test
            cluster: {server: '{{{server.GetLeftPart(UriPartial.Authority)}}}', certificate-authority-data: '{{{CaBundle}}}'}
        contexts: [{name: test, context: {cluster: test, user: test, namespace: default}}]
        current-context: test
        users: [{name: test, user: {token: '{{{token}}}'}}]

        """;

    /// <summary>Starts both, or skips the test where the programs cannot be had.</summary>
    public async Task StartAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "tls.crt"), Certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(Path.Combine(_folder, "tls.key"), Certificate.GetECDsaPrivateKey()!.ExportECPrivateKeyPem());
        await File.WriteAllTextAsync(Path.Combine(_folder, "tokens.csv"), $"{AdminToken},admin,admin,system:masters\n");
        await File.WriteAllTextAsync(AdminKubeconfig, Kubeconfig(Address, AdminToken));
        string etcd = EtcdAddress.GetLeftPart(UriPartial.Authority);
        await StartAsync(
            "etcd",
            $"--data-dir=etcd --unsafe-no-fsync --listen-client-urls={etcd} --advertise-client-urls={etcd} "
            + $"--listen-peer-urls=http://127.0.0.1:{_ports[1]}");

        // No controller watches over nodes here, so none would take the taint "not-ready" off a new one.
        await StartAsync(
            "kube-apiserver",
            $"--etcd-servers={etcd} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port={_ports[2]} "
            + "--tls-cert-file=tls.crt --tls-private-key-file=tls.key --token-auth-file=tokens.csv --authorization-mode=RBAC "
            + "--enable-admission-plugins=OwnerReferencesPermissionEnforcement --disable-admission-plugins=TaintNodesByCondition "
            + "--endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/16 --kubelet-preferred-address-types=InternalIP "
            + "--enable-priority-and-fairness=false "
            + "--service-account-issuer=test --service-account-key-file=tls.key --service-account-signing-key-file=tls.key");
        await UntilAsync(() => Serves("readyz") && Serves("api/v1/namespaces/default/services/kubernetes"), "the API server is ready");
    }

    /// <summary>Starts the real controller manager with these of its controllers.</summary>
    public Task StartControllersAsync(params string[] controllers) => StartAsync(
        "kube-controller-manager",
        "--kubeconfig=admin.conf --secure-port=0 --leader-elect=false --kube-api-qps=1000 --kube-api-burst=1000 "
        // A quota's first count may include pods of the test before, and is otherwise corrected only after five minutes.
        + "--resource-quota-sync-period=3s "
        + $"--controllers={string.Join(',', controllers)}");

    /// <summary>Whether a GET of a path succeeds.</summary>
    public bool Serves(string path)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, path);
            using var response = Admin.Send(request);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Waits for a condition; fails with the end of the servers' log, and at once when one of them has ended.</summary>
    public Task UntilAsync(Func<bool> condition, string what)
    {
        return Wait.UntilAsync($"\"{what}\"", Holds, describe: () => Task.FromResult(Log()));

        bool Holds()
        {
            if (_processes.Any(process => process.HasExited))
            {
                Assert.Fail($"A server has ended before \"{what}\":\n{Log()}");
            }

            return condition();
        }

        string Log() => string.Join('\n', File.ReadLines(Path.Combine(_folder, "log")).TakeLast(20));
    }

    /// <summary>The options with which kubectl is the administrator of this server.</summary>
    public string[] KubectlOptions() => [$"--kubeconfig={AdminKubeconfig}", $"--cache-dir={_folder}/cache"];

    public void Dispose()
    {
        Admin.Dispose();
        foreach (var process in _processes)
        {
            process.StandardInput.Close();
            process.WaitForExit();
            process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private static X509Certificate2 MakeCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=redoubt-tests", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(30));
    }

    private async Task StartAsync(string program, string arguments)
    {
        string[] command = ["-c", Guard, await KubernetesPrograms.RequireAsync(program), .. arguments.Split(' ')];
        _processes.Add(Process.Start(new ProcessStartInfo("sh", command)
        {
            WorkingDirectory = _folder,
            RedirectStandardInput = true,

            // CPU time bounds the suite, and memory does not.
            Environment = { ["GOGC"] = "400", ["GOMAXPROCS"] = "1" },
        })!);
    }
}
