namespace Redoubt.Operator.Tests.Chart;

/// <summary>What images/build.sh asks docker for; there is none here.</summary>
public sealed class ImageScriptTests
{
    [Theory]
    [InlineData("", "build -f images/Dockerfile --pull --label ")]
    [InlineData("linux/amd64,linux/arm64", "buildx build --platform linux/amd64,linux/arm64 --sbom=true --provenance=true --push -f - --pull --label ")]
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

    /// <summary>kind would load its images with one <c>docker save</c>, from which Podman leaves out all but the first.</summary>
    [Theory]
    [InlineData("podman version 4.3.1", "image-archive", 3)]
    [InlineData("docker version 4.3.1", "image-archive", 3)]
    [InlineData("Docker version 29.5.0, build 1", "docker-image", 1)]
    public async Task Podman_is_recognized_behind_the_name_docker(string version, string verb, int loads)
    {
        const string Script = """
            printf '#!/bin/sh\necho "%s"\n' "$1" >docker
            printf '#!/bin/sh\ntouch "$3"\n' >podman
            printf '#!/bin/sh\necho "$2"\n' >kind
            chmod +x docker podman kind
            DOCKER= PATH=$PWD:$PATH "$0"
            """;
        var folder = Directory.CreateTempSubdirectory("redoubt-docker");
        var result = await Tools.RunAsync("sh", folder.FullName, null, "-c", Script, Repository.PathOf("images", "load-kind.sh"), version);
        folder.Delete(recursive: true);
        Assert.Equal((0, string.Concat(Enumerable.Repeat($"{verb}\n", loads)), ""), result);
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
