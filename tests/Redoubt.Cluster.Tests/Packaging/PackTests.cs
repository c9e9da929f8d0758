using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using Redoubt.Control.Values;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests.Packaging;

/// <summary>Each file of <c>./redoubt pack</c>, installed as the manual says, outside the checkout.</summary>
public sealed class PackTests(PackedRelease release) : IClassFixture<PackedRelease>
{
    private const string Commit = "redoubt psql -- -c 'CREATE TABLE visits AS SELECT 42 AS id'";
    private const string Read = "redoubt psql -- -Atc 'TABLE visits'";

    private static readonly string Version = ProductVersion.Current;
    private static readonly bool IsArm = RuntimeInformation.OSArchitecture == Architecture.Arm64;
    private static readonly string Tarball = $"redoubt-{Version}-linux-{(IsArm ? "aarch64" : "x86_64")}";

    [Fact]
    public async Task The_checksums_cover_every_file_and_verify()
    {
        string[] files =
            ["kubectl-redoubt.tar.gz", $"{Tarball}.tar.gz", $"redoubt-{Version}.tgz", $"redoubt.{Version}.nupkg", "redoubt.yaml"];
        Assert.Equal(files.Select(file => $"{file}: OK"), Lines(await release.Shell.RunAsync("cd dist", "sha256sum -c SHA256SUMS")));
        Assert.Equal(files.Append("SHA256SUMS").Select(file => Path.Combine(release.Dist, file)).Order(), Lines(release.Output).Order());
        Assert.Equal(files.Length + 1, Directory.GetFileSystemEntries(release.Dist).Length);
    }

    [Fact]
    public async Task The_tarball_runs_a_cluster_without_build_tools_and_the_cluster_outlives_the_installation()
    {
        var user = await release.NewUserAsync("some user", OsAccount.ForPostgres("nobody"), ".local/bin");
        string home = user.Variables["HOME"];
        await user.RunAsync(MarkdownCode.ShellLines(Checkout.PathOf("docs/operating/install.md"), "The tarball"));
        Assert.Equal([Tarball], Lines(await user.RunAsync("ls ~/.local/opt", "chmod -R a-w ~/.local/opt")));
        await AssertInstalledAsync(user);

        await user.RunAsync($"redoubt up --copies 1 --port {Commands.FreePort()} --archive \"file://$HOME/backups\" --detach", Commit);
        Assert.True(File.Exists(Path.Combine(home, ".local/share/redoubt/demo/cluster.json")));
        using var status = JsonDocument.Parse(await user.RunAsync("redoubt status -o json"));
        string libraries = await user.RunAsync($"cat /proc/{status.RootElement.GetProperty("supervisorPid")}/maps");
        Assert.Contains(Path.Combine(home, ".cache/redoubt/"), libraries, StringComparison.Ordinal);
        Assert.DoesNotContain(RuntimeEnvironment.GetRuntimeDirectory(), libraries, StringComparison.Ordinal);

        // An upgrade: the old folder is gone, and the command is of another build.
        await user.RunAsync(
            "chmod -R u+w ~/.local/opt",
            $"mv ~/.local/opt/{Tarball} ~/.local/opt/next",
            "sed -i 's/$/0/' ~/.local/opt/next/lib/build-id",
            "ln -sf ~/.local/opt/next/redoubt ~/.local/bin/",
            "redoubt snapshot create before",
            $"redoubt snapshot restore before --as clone --port {Commands.FreePort()} --detach",
            "redoubt drill kill storage-0",
            "redoubt drill wipe compute");
        Assert.Equal("42\n", await user.RunAsync($"until {Read}; do sleep 1; done"));
        Assert.Equal("42\n", await user.RunAsync("redoubt psql --name clone -- -Atc 'TABLE visits'"));
        await user.RunAsync(
            "redoubt psql --name clone -- -c 'ALTER TABLE visits ADD PRIMARY KEY (id)'",
            "redoubt stream create all --name clone --to \"file://$HOME/events\"",
            "until grep -qs '\"after\":{\"id\":42}' ~/events/all.public.visits.jsonl; do sleep 0.2; done");
        Assert.Single(Directory.GetFiles(Path.Combine(home, ".local/opt/next"), "*librdkafka*.so", SearchOption.AllDirectories));
        await user.RunAsync("redoubt verify cluster", "redoubt down --name clone --destroy", "redoubt down");

        await user.RunAsync($"redoubt restore --from \"file://$HOME/backups\" --as rescued --port {Commands.FreePort()} --detach");
        Assert.Equal("42\n", await user.RunAsync("redoubt psql --name rescued -- -Atc 'TABLE visits'"));
        await user.RunAsync("redoubt down --name rescued --destroy", "redoubt down --destroy");
        Assert.Single(Directory.GetDirectories(Path.Combine(home, ".cache/redoubt/.programs")));
    }

    /// <summary>As root, PostgreSQL's user can enter neither the installation nor the XDG folders of this home.</summary>
    [Fact]
    public async Task The_tool_is_installed_by_the_line_of_the_manual_and_commits_a_row()
    {
        var user = await release.NewUserAsync("tool user", null, ".dotnet/tools");
        user = user.With("DOTNET_ROOT", RepositoryLayout.DotnetRoot);
        await user.With("PATH", $"{user.Variables["PATH"]}:{RepositoryLayout.DotnetRoot}")
            .With("DOTNET_CLI_TELEMETRY_OPTOUT", "1").With("DOTNET_GENERATE_ASPNET_CERTIFICATE", "false")
            .RunAsync(MarkdownCode.ShellLines(Checkout.PathOf("docs/operating/install.md"), "The .NET tool"));
        await user.RunAsync("umask 077", $"redoubt up --copies 1 --port {Commands.FreePort()} --detach", Commit);
        Assert.True(File.Exists(Path.Combine(user.Variables["HOME"], ".local/share/redoubt/demo/cluster.json")));
        Assert.Equal("42\n", await user.RunAsync(Read));
        await user.RunAsync("redoubt down --destroy");
        await AssertInstalledAsync(user);
    }

    [Fact]
    public async Task The_chart_renders_as_its_sources_do()
    {
        string helm = await KubernetesPrograms.RequireAsync("helm");
        string packed = await release.Shell.RunAsync($"'{helm}' template redoubt dist/redoubt-{Version}.tgz --include-crds");
        Assert.Contains($"image: redoubt:{Version}\n", packed, StringComparison.Ordinal);
        string sources = Checkout.PathOf("charts/redoubt");
        Assert.Equal(await release.Shell.RunAsync($"'{helm}' template redoubt '{sources}' --include-crds"), packed);
    }

    [Fact]
    public async Task The_plugin_is_packed_as_its_manifest_for_krew_says()
    {
        var manifest = Yaml.Documents(await File.ReadAllTextAsync(Path.Combine(release.Dist, "redoubt.yaml"))).Single();
        var platform = manifest.Objects("spec", "platforms").Single();
        string archive = Path.Combine(release.Dist, platform.Text("uri")!);
        Assert.Equal(Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(archive))), platform.Text("sha256"));
        Assert.Equal(IsArm ? "arm64" : "amd64", platform.Text("selector", "matchLabels", "arch"));

        // krew moves what files names into one folder, and links kubectl-NAME to the file that bin names.
        var user = await release.NewUserAsync("plugin user", null, ".");
        string unpacked = await user.RunAsync($"tar -xzvf '{archive}' -C ~ --transform='s|.*/||'");
        Assert.Equal(unpacked.Trim().Split('\n'), platform.Objects("files").Select(file => file.Text("from")));
        Assert.Equal($"{Version}\n", await user.RunAsync($"{platform.Text("bin")} --version"));
        string help = await user.RunAsync($"{platform.Text("bin")} --help");
        string[] verbs = [.. (await user.RunAsync("kubectl_complete-redoubt ''")).Split('\n').TakeWhile(word => word != ":4")];
        Assert.Contains("switchover", verbs);
        Assert.All(verbs, verb => Assert.Contains($"\n  {verb} ", help, StringComparison.Ordinal));
    }

    /// <summary>What an installed command says where a checkout's would differ. The user has no cluster.</summary>
    private static async Task AssertInstalledAsync(UserShell user)
    {
        Assert.Equal(Version, (await user.RunAsync("redoubt --version")).Trim().Split('+')[0]);
        Assert.Contains("Example: redoubt up", await user.RunAsync("redoubt up --help"), StringComparison.Ordinal);
        Assert.Contains("Example: redoubt bench", await user.RunAsync("redoubt bench commit --help"), StringComparison.Ordinal);
        Assert.Contains(" redoubt up", await user.FailAsync("redoubt status"), StringComparison.Ordinal);
        Assert.Contains("HOME is not set", await user.FailAsync("env -u HOME redoubt list"), StringComparison.Ordinal);
        foreach (string command in (string[])["test", "pack", "simulate", "bench failover"])
        {
            Assert.Contains("in a clone", await user.FailAsync($"redoubt {command}"), StringComparison.Ordinal);
        }
    }

    private static string[] Lines(string text) => [.. text.TrimEnd().Split('\n').Order(StringComparer.Ordinal)];
}
