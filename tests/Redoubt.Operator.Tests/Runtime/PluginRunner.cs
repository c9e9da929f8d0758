using Redoubt.Operator.Tests.Chart;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>Runs <c>kubectl redoubt</c> as a process, in a folder of its own, with a kubeconfig for the harness's API server.</summary>
internal sealed class PluginRunner : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("redoubt-plugin");

    public string Folder => _folder.FullName;

    public string Kubeconfig => Path.Combine(Folder, "config");

    /// <summary>The value of <c>KUBECTL</c>.</summary>
    public required string Kubectl { get; set; }

    /// <summary>The arguments of <c>env</c> that start the plugin. It never finds a cluster that the tests themselves run in.</summary>
    public string[] Command =>
    [
        "-u", "KUBERNETES_SERVICE_HOST", $"KUBECTL={Kubectl}", $"KUBECONFIG={Kubeconfig}", $"HOME={Folder}",
        "dotnet", Path.Combine(AppContext.BaseDirectory, "kubectl-redoubt.dll"),
    ];

    /// <param name="harness">Null: there is no kubeconfig.</param>
    public static async Task<PluginRunner> OfAsync(OperatorHarness? harness)
    {
        var plugin = new PluginRunner { Kubectl = await Tools.KubectlAsync() };
        if (harness is not null)
        {
            await File.WriteAllTextAsync(plugin.Kubeconfig, harness.Server.Kubeconfig());
        }

        return plugin;
    }

    /// <returns>Standard output, then standard error.</returns>
    public async Task<string> RunAsync(int expected, params string[] arguments)
    {
        var (output, errors) = await RunApartAsync(expected, arguments);
        return output + errors;
    }

    /// <returns>The one line on standard error.</returns>
    public async Task<string> ErrorAsync(int expected, params string[] arguments) =>
        Assert.Single((await RunApartAsync(expected, arguments)).Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries));

    public void Dispose() => _folder.Delete(recursive: true);

    public async Task<(string Output, string Errors)> RunApartAsync(int expected, params string[] arguments)
    {
        var (exitCode, output, errors) = await Tools.RunAsync("env", Folder, null, [.. Command, .. arguments]);
        Assert.True(exitCode == expected, $"kubectl redoubt {string.Join(' ', arguments)}: {exitCode} {output}{errors}");
        return (output, errors);
    }
}
