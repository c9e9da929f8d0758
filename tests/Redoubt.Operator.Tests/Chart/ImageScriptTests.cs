namespace Redoubt.Operator.Tests.Chart;

/// <summary>What images/build.sh asks docker for; there is none here.</summary>
public sealed class ImageScriptTests
{
    [Theory]
    [InlineData("", "build -f images/Dockerfile --label ")]
    [InlineData("linux/amd64,linux/arm64", "buildx build --platform linux/amd64,linux/arm64 --sbom=true --provenance=true --push -f - --label ")]
    public async Task Images_are_built_for_this_machine_or_for_several_with_their_contents_listed(string platforms, string first)
    {
        var folder = Directory.CreateTempSubdirectory("redoubt-docker");
        try
        {
            var docker = Path.Combine(folder.FullName, "docker");
            await File.WriteAllTextAsync(docker, "#!/bin/sh\necho \"$*\" >>\"$0.log\"\necho registry/redoubt:1\n");
            File.SetUnixFileMode(docker, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            var (exitCode, output, errors) = await Tools.RunAsync("env", folder.FullName, null, $"DOCKER={docker}", $"PLATFORMS={platforms}", Repository.PathOf("images", "build.sh"), "registry", "1");
            Assert.True(exitCode == 0, output + errors);
            var asked = (await File.ReadAllLinesAsync(docker + ".log")).Where(l => !l.StartsWith("images", StringComparison.Ordinal)).ToList();
            Assert.StartsWith(first, asked[0], StringComparison.Ordinal);
            Assert.Equal(["registry/redoubt:1", "registry/redoubt-compute:1-pg17", "registry/redoubt-compute:1-pg18"], asked.Select(l => l.Split(' ')[^2]));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>podman and buildah put a name without a registry under localhost; a kubelet looks for it under docker.io.</summary>
    [Theory]
    [InlineData("podman", "", "docker.io/library/")]
    [InlineData("buildah", "team/", "docker.io/team/")]
    [InlineData("podman", "registry.example.com/db", "registry.example.com/db/")]
    [InlineData("podman", "localhost:5000", "localhost:5000/")]
    public async Task Images_get_the_names_that_the_kubelet_looks_for(string builder, string prefix, string qualified)
    {
        var folder = Directory.CreateTempSubdirectory("redoubt-docker");
        try
        {
            var program = Path.Combine(folder.FullName, builder);
            await File.WriteAllTextAsync(program, "#!/bin/sh\necho \"$*\" >>\"$0.log\"\n");
            File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            var (exitCode, output, errors) = await Tools.RunAsync("env", folder.FullName, null, $"DOCKER={program}", Repository.PathOf("images", "build.sh"), prefix, "1");
            Assert.True(exitCode == 0, output + errors);
            Assert.Equal(
                [qualified + "redoubt:1", qualified + "redoubt-compute:1-pg17", qualified + "redoubt-compute:1-pg18"],
                (await File.ReadAllLinesAsync(program + ".log")).Select(l => l.Split(' ')[^2]));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
