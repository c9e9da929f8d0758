using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Redoubt.Operator.Tests.Chart;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>The two ways to install <c>kubectl redoubt</c>: the checkout's launcher, and the archive for krew.</summary>
[Full]
public sealed class PluginPackagingTests
{
    [Fact]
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
    public async Task The_plugin_is_packed_as_its_manifest_for_krew_says()
    {
        using var plugin = await PluginRunner.OfAsync(null);
        string folder = plugin.Folder;
        const string Url = "https://example.com/kubectl-redoubt.tar.gz?a='1'&b=2";
        string architecture = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64";
        var (exitCode, _, errors) = await Tools.RunAsync(
            "env", folder, null, $"PLATFORMS=linux-{architecture}", Repository.PathOf("kubectl", "pack.sh"), ".", Url);
        Assert.Equal((0, ""), (exitCode, errors));

        var manifest = Yaml.Documents(await File.ReadAllTextAsync(Path.Combine(folder, "redoubt.yaml"))).Single();
        var platform = manifest.Objects("spec", "platforms").Single();
        string archive = Path.Combine(folder, "kubectl-redoubt.tar.gz");
        string checksum = Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(archive)));
        Assert.Equal((Url, checksum), (platform.Text("uri"), platform.Text("sha256")));
        Assert.Equal(architecture, platform.Text("selector", "matchLabels", "arch"));
        var chart = Yaml.Documents(await File.ReadAllTextAsync(Repository.PathOf("charts", "redoubt", "Chart.yaml"))).Single();
        Assert.Equal($"v{chart.Text("appVersion")}", manifest.Text("spec", "version"));

        // krew moves what files names into one folder, and links kubectl-NAME to the file that bin names.
        var unpacked = await Tools.RunAsync("tar", folder, null, "-xzvf", archive, "--transform=s|.*/||");
        Assert.Equal(unpacked.Output.Trim().Split('\n'), platform.Objects("files").Select(f => f.Text("from")));
        var (helped, help, _) = await Tools.RunAsync("env", folder, null, "-i", Path.Combine(folder, platform.Text("bin")!), "--help");
        Assert.Equal(0, helped);
        var completed = await Tools.RunAsync(Path.Combine(folder, "kubectl_complete-redoubt"), folder, null, "");
        string[] verbs = [.. completed.Output.Split('\n').TakeWhile(word => word != ":4")];
        Assert.Contains("switchover", verbs);
        Assert.All(verbs, verb => Assert.Contains($"\n  {verb} ", help));
    }
}
