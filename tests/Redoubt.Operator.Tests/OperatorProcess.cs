using System.Collections.Concurrent;
using System.Diagnostics;
using Redoubt.Local.Children;

namespace Redoubt.Operator.Tests;

/// <summary>The operator's program, on a port of its own, with what it writes to stderr. Disposing kills it.</summary>
internal sealed class OperatorProcess : IDisposable
{
    private readonly ConcurrentQueue<string> _errors = new();
    private string _lastScrape = "none";

    /// <param name="kubeconfig">The path of its kubeconfig.</param>
    /// <param name="name">Its identity in the leader election.</param>
    /// <param name="settings">Variables that replace the usual ones.</param>
    public OperatorProcess(string kubeconfig, string name, params (string Name, string Value)[] settings)
    {
        string listen = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        var start = new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "Redoubt.Operator.dll")])
        {
            RedirectStandardError = true,
            Environment =
            {
                ["KUBECONFIG"] = kubeconfig,
                ["REDOUBT_STORAGE_IMAGE"] = "redoubt:1",
                ["REDOUBT_COMPUTE_IMAGE_PG17"] = "redoubt-compute:1-pg17",
                ["REDOUBT_COMPUTE_IMAGE_PG18"] = "redoubt-compute:1-pg18",
                ["REDOUBT_HTTP_LISTEN"] = listen,
                ["POD_NAMESPACE"] = ControlPlane.OperatorNamespace,
                ["REDOUBT_LEASE_NAME"] = ControlPlane.OperatorName,
                ["POD_NAME"] = name,
            },
        };
        foreach (var (variable, value) in settings)
        {
            start.Environment[variable] = value;
        }

        Http = new(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new($"http://{listen}"),
            Timeout = TimeSpan.FromSeconds(60),
        };
        Process = Process.Start(start)!;
        Process.ErrorDataReceived += (_, line) => _errors.Enqueue(line.Data ?? "");
        Process.BeginErrorReadLine();
    }

    public Process Process { get; }

    /// <summary>A client of its endpoints.</summary>
    public HttpClient Http { get; }

    /// <summary>Its stderr so far; complete once <c>WaitForExitAsync</c> has returned.</summary>
    public string Errors => string.Join('\n', _errors).Trim();

    /// <summary>The text of <c>/metrics</c>; empty while it does not answer. Fails when the process has exited.</summary>
    public string Metrics()
    {
        if (Process.HasExited)
        {
            Process.WaitForExit(); // for the rest of stderr
            Assert.Fail($"It exited with status {Process.ExitCode}: {this}");
        }

        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/metrics");
            using var response = Http.Send(request).EnsureSuccessStatusCode();
            using var text = new StreamReader(response.Content.ReadAsStream());
            _lastScrape = "answered";
            return text.ReadToEnd();
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            _lastScrape = e.Message;
            return "";
        }
    }

    /// <summary>Whether its metrics say that it is the leader.</summary>
    public bool Leads() => Metrics().Contains("\nredoubt_operator_leader 1", StringComparison.Ordinal);

    /// <summary>What a failed test shows of it.</summary>
    public override string ToString() => $"operator at {Http.BaseAddress}, last scrape: {_lastScrape}\n{Errors}";

    public void Dispose()
    {
        Process.Kill();
        Process.WaitForExit(); // or it could still write to the next test's API server
        Process.Dispose();
        Http.Dispose();
    }
}
