using System.Text.RegularExpressions;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Tests.Packaging;

/// <summary><c>./redoubt kind</c> up to where it needs a Kubernetes, with nearly nothing on the PATH.</summary>
public sealed partial class KindCommandTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt kind ").FullName;
    private readonly Dictionary<string, string> _variables;

    public KindCommandTests()
    {
        _variables = new() { ["HOME"] = _home, ["PATH"] = _home, ["DOCKER"] = "", ["KIND_EXPERIMENTAL_PROVIDER"] = "" };
        foreach (string tool in (string[])["awk", "cat", "dirname", "grep", "mkdir", "readlink", "sed", "sleep", "sort", "tr", "xargs"])
        {
            Link(tool, Tool.Find(tool)!);
        }

        Link("bash", Environment.GetEnvironmentVariable("REDOUBT_TEST_BASH") ?? Tool.Find("bash")!);
        Link("redoubt", Path.GetRelativePath(_home, Path.Combine(RepositoryLayout.Root, "redoubt")));
    }

    [Fact]
    public async Task All_that_is_missing_is_named_at_once_and_nothing_is_created()
    {
        await FailsAsync("kind up", 1, "docker is not installed.*kind is not installed.*kubectl is not installed.*helm is not installed");

        await InstallAsync(("podman", "exit 1"), ("kind", "echo kind v0.9.0 go1.25.1"), ("helm", "echo v3.13.3+gc8b9489"));
        await FailsAsync("kind up", 1, "podman does not answer.*kind must be 0.24 or later.*kubectl is not.*helm must be 3.14");

        Assert.Empty(Directory.GetDirectories(_home));
    }

    [Theory]
    [InlineData("kind", "Write up, psql or down")]
    [InlineData("kind start", "no command 'start'")]
    [InlineData("kind up --monitor", "does not take '--monitor'")]
    [InlineData("kind down --monitoring", "does not take '--monitoring'")]
    [InlineData("kind down other", "does not take 'other'")]
    [InlineData("kind down --name a --name=b", "--name is given twice")]
    [InlineData("kind down --name=", "--name needs a value")]
    [InlineData("kind up --name ../config", "--name takes")]
    [InlineData("kind up --name --monitoring", "--name takes")]
    [InlineData("kind up --postgres=16", "17 or 18, not '16'")]
    [InlineData("kind up --timeout 0", "--timeout takes")]
    public Task Wrong_usage_is_one_line(string command, string message) => FailsAsync(command, 2, $"^[^\n]*{message}[^\n]*$");

    [Theory]
    [InlineData("help kind")]
    [InlineData("kind --help")]
    [InlineData("kind down -h")]
    public async Task Help_needs_nothing_and_the_manual_has_its_options(string command)
    {
        var help = await RunAsync(command);

        Assert.Equal((0, ""), (help.ExitCode, help.Error));
        string manual = await File.ReadAllTextAsync(Path.Combine(RepositoryLayout.Root, "docs", "operating", "kind.md"));
        var options = help.Output.Split(' ', '\n').Where(word => word.StartsWith("--", StringComparison.Ordinal)).ToList();
        Assert.Contains("--monitoring", options);
        Assert.All(options, option => Assert.Contains($"| `{option}", manual, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_step_that_fails_or_takes_too_long_ends_the_command()
    {
        const string Kubectl = "case $1 in version) echo v1.34.1 ;; *) exit $KUBECTL_STATUS ;; esac";
        await InstallAsync(
            ("docker", "case $1 in build) echo no space left >&2; exit 1 ;; info) echo 2147483648 ;; esac"),
            ("kind", "echo v0.30.0"), ("helm", "echo v4.0.0"), ("kubectl", Kubectl));

        _variables["KUBECTL_STATUS"] = "1";
        await FailsAsync("kind up --timeout 1s", 1, "docker has 2048 MiB.*Waited 1 s for Kubernetes[^\n]*$");
        _variables["KUBECTL_STATUS"] = "0";
        await FailsAsync("kind up", 1, "no space left\nStep 2 did not finish[^\n]*$");
        await FailsAsync("kind psql --name x", 1, "no kind cluster x; create it with ./redoubt kind up --name x");
    }

    [Fact]
    public async Task Down_deletes_only_the_named_cluster_and_tells_kind_of_Podman()
    {
        await InstallAsync(
            ("podman", ":"), ("docker", "echo podman version 4.3.1"),
            ("kind", "case $1 in version) echo v0.30.0 ;; get) echo redoubt-2 ;; *) echo \"$KIND_EXPERIMENTAL_PROVIDER $*\" ;; esac"));

        Assert.Equal("There is no kind cluster redoubt.\n", (await RunAsync("kind down")).Output);
        Assert.StartsWith(
            $"podman delete cluster --name redoubt-2 --kubeconfig {_home}/.kube/redoubt-kind/redoubt-2.yaml\n",
            (await RunAsync("kind down --name redoubt-2")).Output,
            StringComparison.Ordinal);
    }

    [Fact]
    public Task On_macOS_the_other_commands_point_to_kind()
    {
        _variables["OSTYPE"] = "darwin24";
        return FailsAsync("up", 1, "need Linux.*./redoubt kind up$");
    }

    [Fact]
    public void The_scripts_have_nothing_that_macOS_is_known_to_lack()
    {
        string root = RepositoryLayout.Root;
        var lines = Directory.GetFiles(Path.Combine(root, "kind"), "*.sh")
            .Concat(((string[])["build.sh", "engine.sh", "load-kind.sh"]).Select(name => Path.Combine(root, "images", name)))
            .SelectMany(File.ReadLines)
            .Concat(File.ReadLines(Path.Combine(root, "redoubt")).TakeWhile(line => !line.Contains("$OSTYPE", StringComparison.Ordinal)));

        Assert.DoesNotContain(lines, NotOnMacOS().IsMatch);
    }

    public void Dispose() => Directory.Delete(_home, recursive: true);

    /// <summary>What came with bash 4 or 5, an empty array, which bash 3.2 takes for unset, and GNU's options.</summary>
    [GeneratedRegex(
        """
        \b(mapfile|readarray|coproc|EPOCH\w+|BASHPID|globstar|lastpipe|inherit_errexit|realpath|sha256sum|nproc)\b
        | \b(declare|local)\ -\w*[Agnlu] | \bwait\ -n | \[\ -v\  | \|& | &>> | ;& | =\(\) | \$\{\w+([,^@]|\[-) | %\(
        | \b(readlink\ -|sed\ -[irz]|xargs\ -[rd]|grep\ -\w*P|date\ -d|stat\ -c|sort\ -V|base64\ -w) | \bsed\ .*\\[?+|sw]
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex NotOnMacOS();

    private void Link(string name, string target) => File.CreateSymbolicLink(Path.Combine(_home, name), target);

    /// <summary>A shell writes them: a file that this process has open while another test starts a process cannot be run.</summary>
    private async Task InstallAsync(params (string Name, string Script)[] programs)
    {
        foreach (var (name, script) in programs)
        {
            await Tool.RunAsync("sh", ["-c", """printf '#!/bin/sh\n%s\n' "$1" >"$0" && chmod +x "$0" """, name, script], _home);
        }
    }

    private Task<ToolResult> RunAsync(string command) => Tool.RunAsync(Path.Combine(_home, "redoubt"), command.Split(' '), "/", _variables);

    private async Task FailsAsync(string command, int status, string pattern)
    {
        var result = await RunAsync(command);
        Assert.Matches($"(?s){pattern}", result.Error);
        Assert.Equal(status, result.ExitCode);
    }
}
