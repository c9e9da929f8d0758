using System.Diagnostics;
using Redoubt.Local.Children;
using Redoubt.Operator.Tests.Chart;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>
/// <c>kubectl redoubt psql</c> and <c>bench</c> against a real PostgreSQL with TLS. No kubelet forwards ports here, so a wrapper
/// of kubectl answers <c>port-forward</c> with the server's port.
/// </summary>
[Full]
public sealed class PluginClientTests
{
    [Fact]
    public async Task Psql_and_bench_connect_with_TLS_and_leave_nothing_behind()
    {
        var (missing, _, _) = await Tools.RunAsync("sh", "/", null, "-c", "command -v pgbench && ls /usr/lib/postgresql/*/bin/initdb");
        Assert.SkipUnless(missing == 0, "PostgreSQL is not installed");
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        using var plugin = await PluginRunner.OfAsync(harness);
        string port = $"{FreePorts.Take(1)[0]}";
        string script = Repository.PathOf("tests", "Redoubt.Operator.Tests", "Runtime", "postgres.sh");
        using var server = Process.Start(new ProcessStartInfo(script, [plugin.Folder, port])
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, WorkingDirectory = plugin.Folder,
        })!;
        try
        {
            Assert.Equal("started", await Wait.ForAsync("PostgreSQL to start", server.StandardOutput.ReadLineAsync()));
            await PrepareAsync(harness, plugin, port);
            string[] psql = ["psql", "demo", "--superuser", "--", "-XAt"];
            const string Session = "SELECT ssl, current_user FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
            Assert.Equal("t|postgres\nverify-full\n", await plugin.RunAsync(0, [.. psql, "-c", Session, "-c", @"\! echo $PGSSLMODE"]));
            await File.WriteAllTextAsync(Path.Combine(plugin.Folder, "wrong.sql"), "nonsense;");
            await plugin.RunAsync(3, [.. psql, "-v", "ON_ERROR_STOP=1", "-f", "wrong.sql"]);

            // Ctrl-C goes to the whole foreground process group; the plugin and the port-forward must outlive it.
            string[] interrupt = ["-c", @"\! trap '' INT; kill -INT 0; cut -d' ' -f5 /proc/$$/stat /proc/$(cat forward.pid)/stat"];
            var (status, groups, _) = await Tools.RunAsync(
                "setsid", plugin.Folder, null, ["--wait", "env", .. plugin.Command, .. psql, .. interrupt]);
            Assert.Equal((0, 2), (status, groups.Trim().Split('\n').Distinct().Count()));

            // pgbench counts its clients' logins towards the time, and prints no rate without a transaction.
            Assert.Contains("tps = ", await plugin.RunAsync(0, "bench", "demo", "--", "--client=1", "--jobs=1", "--time=5"));
            await plugin.RunAsync(1, "bench", "demo", "--", "--nonsense");
            string databases = await plugin.RunAsync(0, [.. psql, "-c", "SELECT datname FROM pg_database ORDER BY 1"]);
            Assert.Equal("postgres\ntemplate0\ntemplate1\n", databases);
            Assert.False(Directory.Exists($"/proc/{(await File.ReadAllTextAsync(Path.Combine(plugin.Folder, "forward.pid"))).Trim()}"));
            Assert.Contains("no ready pod", await plugin.ErrorAsync(1, "psql", "--superuser", "--replica"));
        }
        finally
        {
            server.StandardInput.Close();
            await Wait.ForAsync("PostgreSQL to stop", server.WaitForExitAsync());
        }
    }

    private static async Task PrepareAsync(OperatorHarness harness, PluginRunner plugin, string port)
    {
        harness.Apply("{replicas: 1}");
        var (exitCode, _, errors) = await Tools.RunAsync(
            plugin.Kubectl, plugin.Folder, null, "--kubeconfig", plugin.Kubeconfig, "--cache-dir=cache", "create", "secret", "generic",
            "demo-superuser", "--from-file=ca.crt", "--from-file=password", "--from-literal=username=postgres",
            "--from-literal=dbname=postgres");
        Assert.True(exitCode == 0, errors);
        string wrapper = Path.Combine(plugin.Folder, "kubectl");
        await File.WriteAllTextAsync(wrapper, $"""
            #!/bin/sh
            case "$*" in
              port-forward*service/demo-rw*) echo $$ >forward.pid; echo "Forwarding from 127.0.0.1:{port} -> 5432"; exec sleep 600 ;;
              port-forward*) echo "error: no ready pod" >&2; exit 1 ;;
              *) exec '{plugin.Kubectl}' "$@" ;;
            esac

            """);
        File.SetUnixFileMode(wrapper, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        plugin.Kubectl = wrapper;
    }
}
