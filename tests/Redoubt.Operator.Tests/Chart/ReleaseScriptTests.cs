using System.Text.RegularExpressions;
using Redoubt.Control.Values;

namespace Redoubt.Operator.Tests.Chart;

/// <summary>What can be checked of a release without building it. The end-to-end suite's ReleasedImageTests publishes one.</summary>
public sealed partial class ReleaseScriptTests
{
    private const string Release = "packaging/release.sh --registry 127.0.0.1:1/team --url https://example.com";

    [Theory]
    [InlineData("packaging/release.sh", "Both --registry and --url")]
    [InlineData(Release + " --registry team", "--registry takes a host")]
    [InlineData(Release + " --registry=localhost/Team", "in lower case")]
    [InlineData(Release + " --url example.com", "--url takes an http")]
    [InlineData(Release + " --tag v0.0.1", "the version in Directory.Build.props")]
    [InlineData(Release + " --postgres 16", "17, 18 or 19")]
    [InlineData(Release + " --sign", "--sign takes a cosign key")]
    [InlineData(Release + " --push", "is not an option")]
    [InlineData(Release + " --out docs", "docs is not an empty folder")]
    [InlineData("MAJORS=17,18 images/build.sh", "MAJORS has '17,18'")]
    [InlineData("TARGETARCH=riscv64 images/build.sh", "amd64 or arm64")]
    [InlineData("images/build.sh https://localhost", "is no prefix")]
    [InlineData("images/build.sh localhost --push", "is no tag")]
    [InlineData("images/build.sh --push", "Usage:")]
    public async Task Bad_input_is_refused_in_one_line(string command, string reason)
    {
        var (exitCode, output, errors) = await Tools.RunAsync("env", Repository.Root, null, ["DOCKER=echo", .. command.Split(' ')]);
        Assert.NotEqual(0, exitCode);
        Assert.Empty(output);
        Assert.Contains(reason, Assert.Single(errors.Trim().Split('\n')), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("export REDOUBT_PUBLISHED=/tmp", "unset it")]
    [InlineData("touch new", "has changes")]
    [InlineData("git commit -q --allow-empty -m later", "is not at the tag")]
    [InlineData("echo 'version: 0.0.1' >charts/redoubt/Chart.yaml", "does not have the version")]
    public async Task A_checkout_that_is_not_the_tag_is_refused(string change, string reason)
    {
        var (exitCode, _, errors) = await Tools.RunAsync("bash", Repository.Root, null, "-ec", $"""
            clone=$(mktemp -d)
            trap 'rm -rf "$clone"' EXIT
            cp --parents packaging/release.sh Directory.Build.props charts/redoubt/Chart.yaml "$clone"
            cd "$clone"
            export GIT_CONFIG_GLOBAL=/dev/null GIT_AUTHOR_NAME=test GIT_COMMITTER_NAME=test EMAIL=test@example.com
            git init -q && git add . && git commit -q -m release && git tag v{ProductVersion.Current}
            {change}
            {Release} --tag v{ProductVersion.Current}
            """);
        Assert.Equal(1, exitCode);
        Assert.Contains(reason, errors, StringComparison.Ordinal);
    }

    /// <summary>With any difference, a builder would compile all programs twice.</summary>
    [Fact]
    public void Both_Dockerfiles_have_the_same_build_stages()
    {
        static string StagesOf(string file) => BuildStages().Match(File.ReadAllText(Repository.PathOf("images", file))).Value;
        Assert.Contains("publish.sh", StagesOf("Dockerfile"), StringComparison.Ordinal);
        Assert.Equal(StagesOf("Dockerfile"), StagesOf("Dockerfile.compute"));
    }

    [Fact]
    [Full]
    public async Task The_workflows_pass_actionlint()
    {
        string actionlint = await CondaForge.RequireAsync("actionlint", "actionlint", "actionlint=1.7.12");
        string[] workflows = Directory.GetFiles(Repository.PathOf(".github", "workflows"));
        var (exitCode, output, errors) = await Tools.RunAsync(actionlint, Repository.Root, null, workflows);
        Assert.True(exitCode == 0, output + errors);
    }

    [GeneratedRegex(@"FROM \S+ AS sdk\n.* AS build\n.*?\n\n", RegexOptions.Singleline)]
    private static partial Regex BuildStages();
}
