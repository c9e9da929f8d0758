using System.Security.Cryptography;
using Redoubt.Control.Values;
using Redoubt.Operator.Tests.Chart;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>The two ways to install <c>kubectl redoubt</c>: the checkout's launcher, and krew. PackTests runs the archive.</summary>
public sealed class PluginPackagingTests
{
    [Fact]
    [Full]
    public async Task Kubectl_finds_the_plugin_through_links_to_the_launchers()
    {
        using var plugin = await PluginRunner.OfAsync(null);
        foreach (string launcher in (string[])["kubectl-redoubt", "kubectl_complete-redoubt"])
        {
            File.CreateSymbolicLink(Path.Combine(plugin.Folder, launcher), Repository.PathOf("kubectl", launcher));
        }

        string[] kubectl =
            [$"PATH={plugin.Folder}:{Environment.GetEnvironmentVariable("PATH")}", $"KUBECONFIG={plugin.Kubeconfig}", plugin.Kubectl];
        var (exitCode, help, errors) = await Tools.RunAsync("env", plugin.Folder, null, [.. kubectl, "redoubt", "--help"]);
        Assert.True(exitCode == 0, errors);
        Assert.Contains("Usage: kubectl redoubt", help);
        var completed = await Tools.RunAsync("env", plugin.Folder, null, [.. kubectl, "__complete", "redoubt", "restore", "--"]);
        Assert.Contains("--in-place\n", completed.Output);
        Assert.DoesNotContain("building", completed.Errors);
    }

    [Fact]
    public async Task The_manifest_for_krew_has_the_version_and_each_platform_and_quotes_the_URL()
    {
        const string Url = "https://example.com/kubectl-redoubt.tar.gz?a='1'&b=2";
        string archive = Repository.PathOf("LICENSE");
        var (exitCode, output, errors) = await Tools.RunAsync(
            Repository.PathOf("kubectl", "manifest.sh"), Path.GetTempPath(), null, archive, Url, "linux-amd64", "darwin-arm64");
        Assert.Equal((0, ""), (exitCode, errors));

        var manifest = Yaml.Documents(output).Single();
        string checksum = Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(archive)));
        Assert.Equal($"v{ProductVersion.Current}", manifest.Text("spec", "version"));
        Assert.Equal(
            [("linux", Url, checksum), ("darwin", Url, checksum)],
            manifest.Objects("spec", "platforms")
                .Select(p => (p.Text("selector", "matchLabels", "os")!, p.Text("uri")!, p.Text("sha256")!)));
    }
}
