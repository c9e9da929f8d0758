namespace Redoubt.EndToEnd.Installation;

/// <summary>
/// The shell of tests/kubernetes/stand-ins/laptop.sh: without .NET, psql or GNU's tools. Its kubectl and Helm are set to another cluster,
/// at a port where nothing listens, so a command that follows those settings fails.
/// </summary>
internal sealed class Laptop(EmptyKubernetes kubernetes, string home, string enter) : IDisposable
{
    private const string OtherCluster = """
        apiVersion: v1
        kind: Config
        current-context: other
        contexts: [{name: other, context: {cluster: other, namespace: other}}]
        clusters: [{name: other, cluster: {server: "http://127.0.0.1:1"}}]
        """;

    private string Kubeconfig => Path.Combine(home, ".kube", "config");

    public static async Task<Laptop> CreateAsync(EmptyKubernetes kubernetes)
    {
        var home = Directory.CreateTempSubdirectory("redoubt laptop ");
        home.CreateSubdirectory(".kube");
        var laptop = new Laptop(kubernetes, home.FullName, await kubernetes.RunAsync($"tests/kubernetes/stand-ins/laptop.sh '{home}'"));
        await File.WriteAllTextAsync(laptop.Kubeconfig, OtherCluster);
        return laptop;
    }

    /// <summary>The names of the images that its Docker has, in order.</summary>
    public IEnumerable<string> Images() =>
        new DirectoryInfo(Path.Combine(home, "images")).GetFiles().Select(file => file.Name).Order(StringComparer.Ordinal);

    /// <summary>As <see cref="EmptyKubernetes.RunAsync"/>. The commands must leave the user's kubeconfig alone.</summary>
    public async Task<string> RunAsync(string commands, string input = "")
    {
        string output = await kubernetes.RunAsync(
            $"{enter}export KUBECONFIG='{Kubeconfig}' HELM_KUBEAPISERVER=http://127.0.0.1:1 HELM_NAMESPACE=other\n{commands}", input);
        Assert.Equal(OtherCluster, await File.ReadAllTextAsync(Kubeconfig));
        Assert.DoesNotContain("command not found", output, StringComparison.Ordinal);
        return output;
    }

    public void Dispose() => Directory.Delete(home, recursive: true);
}
