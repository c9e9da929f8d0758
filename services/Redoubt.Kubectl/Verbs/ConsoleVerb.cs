using System.CommandLine;
using System.Globalization;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Control.Values;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.History;
using Redoubt.Kubectl.Web;
using Redoubt.WebConsole.Server;

namespace Redoubt.Kubectl.Verbs;

/// <summary><c>kubectl redoubt console</c>.</summary>
internal sealed class ConsoleVerb : Verb
{
    private static readonly Option<string?> Port = SharedOptions.ConsolePort<string?>();

    public override string Name => "console";

    public override string Details =>
        "The history page starts a pod, which stays until the console ends. --timeout limits the start of that pod.";

    public override IReadOnlyList<string> Examples => ["console shop --port 8080"];

    public override IReadOnlyList<Option> OwnOptions => [Port, .. PodSizes.All];

    public override int MostWords => 1;

    public override TimeSpan DefaultTimeout => TimeSpan.FromMinutes(5);

    public override async Task<int> RunAsync(Invocation invocation)
    {
        int port = invocation.Value(Port) is not { } text ? 0
            : ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number) ? number
            : throw PluginException.Usage($"--port {UserText.Quote(text)} is not a valid port; use 1 to 65535, or leave it out.");
        var sizes = PodSizes.Read(invocation);
        var cluster = await invocation.ClusterAsync();
        var api = await invocation.ApiAsync();
        await using var history = new KeptPod(invocation, api, cluster.Name(), sizes);
        await ConsoleServer.RunAsync(new KubernetesSource(invocation, api, cluster.Name(), history), port, invocation.Signals.Token);
        return 0;
    }
}
