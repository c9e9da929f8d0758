using System.Diagnostics;
using System.Security.Cryptography;
using Redoubt.Cli.Local;
using Redoubt.Cli.Toolchain;

namespace Redoubt.Cli.Tests.Manifests;

/// <summary>A real kube-apiserver with its etcd on loopback, and a real kubectl for it.</summary>
internal sealed class KubeApiServer : IDisposable
{
    private static readonly TimeSpan StartDeadline = TimeSpan.FromMinutes(2);
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-kube-").FullName;
    private readonly string _token = Guid.NewGuid().ToString("N");
    private readonly int[] _ports = FreePorts.Take(3);
    private readonly List<Process> _processes = [];
    private string _kubectl = "";

    public async Task StartAsync()
    {
        static Task<string> Find(string program) =>
            CondaForge.RequireAsync(program, "kubernetes", "kubernetes-server=1.34", "kubernetes-client=1.34", "etcd");

        _kubectl = await Find("kubectl");
        using var key = RSA.Create(2048);
        await File.WriteAllTextAsync(Path.Combine(_folder, "accounts.key"), key.ExportRSAPrivateKeyPem());
        await File.WriteAllTextAsync(Path.Combine(_folder, "tokens.csv"), $"{_token},admin,admin,system:masters\n");
        string etcd = $"http://127.0.0.1:{_ports[0]}";
        Start(
            await Find("etcd"),
            $"--data-dir=etcd --unsafe-no-fsync --listen-client-urls={etcd} --advertise-client-urls={etcd} "
            + $"--listen-peer-urls=http://127.0.0.1:{_ports[1]}");
        Start(
            await Find("kube-apiserver"),
            $"--etcd-servers={etcd} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port={_ports[2]} --cert-dir=. "
            + "--endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/24 --token-auth-file=tokens.csv "
            + "--service-account-issuer=test --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key");
        await UntilAsync("get", "namespace", "default");
    }

    /// <summary>Repeats a command until it succeeds.</summary>
    public async Task UntilAsync(params string[] arguments)
    {
        for (var clock = Stopwatch.StartNew(); await KubectlAsync(arguments) is { ExitCode: not 0 } run; await Task.Delay(250))
        {
            if (clock.Elapsed > StartDeadline || _processes.Any(process => process.HasExited))
            {
                Assert.Fail(run.Error + string.Join('\n', File.ReadLines(Path.Combine(_folder, "log")).TakeLast(20)));
            }
        }
    }

    public Task<ToolResult> KubectlAsync(params string[] arguments) => Tool.RunAsync(
        _kubectl,
        [
            $"--server=https://127.0.0.1:{_ports[2]}", $"--token={_token}", "--insecure-skip-tls-verify", "--kubeconfig=/dev/null",
            $"--cache-dir={_folder}/cache", .. arguments,
        ]);

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private void Start(string program, string arguments)
    {
        string[] command = ["-c", "exec \"$0\" \"$@\" >>log 2>&1", program, .. arguments.Split(' ')];
        _processes.Add(Process.Start(new ProcessStartInfo("sh", command) { WorkingDirectory = _folder })!);
    }
}
