using Redoubt.EndToEnd.Network;

namespace Redoubt.EndToEnd.Installation;

/// <summary>A second Kubernetes with the images and nothing installed, as a user has after <c>kind create cluster</c>.</summary>
internal sealed class EmptyKubernetes : IAsyncDisposable
{
    private readonly string _state = $"/tmp/redoubt-kube-{Guid.NewGuid().ToString("N")[..8]}";
    private PolicyEnforcer? _policies;

    private EmptyKubernetes()
    {
    }

    public static async Task<EmptyKubernetes> StartAsync()
    {
        var kubernetes = new EmptyKubernetes();
        await kubernetes.KubeAsync(null, "up");
        kubernetes._policies = new PolicyEnforcer(kubernetes._state);
        return kubernetes;
    }

    /// <summary>Puts an image archive into every node.</summary>
    public Task LoadAsync(string archive) => KubeAsync(null, "load", archive);

    /// <summary>Runs shell commands at the top of the repository, up to the first that fails.</summary>
    /// <returns>Their output.</returns>
    /// <exception cref="InvalidOperationException">One failed, or they took longer than the minutes allowed.</exception>
    public Task<string> RunAsync(string commands, string input = "", int minutes = 8) => KubeAsync(
        input, "run", "timeout", $"{minutes}m", "bash", "-eo", "pipefail", "-c",
        $"trap 'jobs -p | xargs -r kill || :' EXIT\n{commands}");

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _policies!.NoFlowIsMissingAsync();
        }
        finally
        {
            _policies?.Dispose();
            await KubeAsync(null, "down");
        }
    }

    /// <summary>Its own home keeps its logs apart from those of the suite's cluster, whose images it shares.</summary>
    private Task<string> KubeAsync(string? input, params string[] arguments) => Tool.RunAsync(
        "env",
        [
            $"--chdir={Repository.Root}",
            $"KUBE_DIR={_state}",
            $"KUBE_OWNER={Environment.ProcessId}",
            "KUBE_VOLUMES=2",
            $"REDOUBT_HOME={Path.Combine(Repository.Home, "installation")}",
            $"REDOUBT_E2E_ROOTFS={Environment.GetEnvironmentVariable("REDOUBT_E2E_ROOTFS") ?? Path.Combine(Repository.Home, "images")}",
            "tests/kubernetes/kube",
            .. arguments,
        ],
        input);
}
