using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using k8s;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Api;

/// <summary>Makes a client for the context that kubectl would use. kubectl itself merges the kubeconfig files and selects it.</summary>
internal static class Kubeconfig
{
    public static async Task<(Kubernetes Client, string Namespace)> ConnectAsync(KubectlProgram kubectl, Deadline deadline)
    {
        var view = await kubectl.CaptureAsync(["config", "view", "--minify", "--flatten", "--raw", "--output=json"], deadline);
        if (view.ExitCode != 0)
        {
            bool isEmpty = view.Errors.Contains("current-context must exist", StringComparison.Ordinal);
            if (isEmpty && KubernetesClientConfiguration.IsInCluster())
            {
                var own = KubernetesClientConfiguration.InClusterConfig();
                return (new Kubernetes(own), kubectl.Namespace ?? own.Namespace ?? "default");
            }

            string why = isEmpty ? "No Kubernetes context is selected" : $"The kubeconfig cannot be used ({view.LastError})";
            throw new CliException(why, "set KUBECONFIG, or pass --kubeconfig or --context.");
        }

        try
        {
            // A credential plugin runs here, and cannot be cancelled.
            return await Task.Run(() => Connect(view.Output, kubectl.Namespace)).WaitAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (deadline.HasPassed)
        {
            throw deadline.Missed("the kubeconfig's credential plugin", "log in first, with any kubectl command.");
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw new CliException($"The kubeconfig cannot be used ({e.Message.Trim().TrimEnd('.')})", "check it with kubectl version.");
        }
    }

    private static (Kubernetes, string) Connect(string json, string? ns)
    {
        var document = JsonNode.Parse(json)!;
        var user = document["users"]?.AsArray().FirstOrDefault()?["user"];

        // The KubernetesClient library ignores tokenFile, proxy-url and impersonation, so they are handled here.
        if ((string?)user?["tokenFile"] is { } tokenFile)
        {
            user["token"] = File.ReadAllText(tokenFile).Trim();
        }

        var impersonation = new Impersonation(user);
        foreach (string key in (string[])["as", "as-uid", "as-groups", "as-user-extra"])
        {
            user?.AsObject().Remove(key);
        }

        // The library also refuses a user without credentials, which is normal for a context behind an authenticating proxy.
        if (user is not JsonObject { Count: > 0 })
        {
            document["contexts"]![0]!["context"]!.AsObject().Remove("user");
        }

        using var stream = new MemoryStream(Encoding.UTF8.GetBytes(document.ToJsonString()));
        var configuration = KubernetesClientConfiguration.BuildConfigFromConfigFile(stream);
        if ((string?)document["clusters"]?[0]?["cluster"]?["proxy-url"] is { } proxy)
        {
            configuration.FirstMessageHandlerSetup = handler => handler.Proxy = Proxy(new Uri(proxy));
        }

        string? preferred = string.IsNullOrEmpty(configuration.Namespace) ? null : configuration.Namespace;
        return (new Kubernetes(configuration, impersonation), ns ?? preferred ?? "default");
    }

    private static WebProxy Proxy(Uri url) => new(url)
    {
        Credentials = url.UserInfo.Split(':', 2) is [var name, var password]
            ? new NetworkCredential(Uri.UnescapeDataString(name), Uri.UnescapeDataString(password))
            : null,
    };
}
