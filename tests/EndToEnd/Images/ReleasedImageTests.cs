using System.Text.Json.Nodes;
using Redoubt.Control.Values;
using Redoubt.EndToEnd.Installation;

namespace Redoubt.EndToEnd.Images;

/// <summary>What a user pulls after a release. These are one class because they share one compilation for each processor.</summary>
[Exclusive]
[Collection(Collections.Alone)]
public sealed class ReleasedImageTests(InstalledFixture installed, PublishedRelease release) : IClassFixture<PublishedRelease>
{
    [Fact]
    public async Task The_released_install_yaml_runs_both_versions_of_PostgreSQL_on_the_images_of_the_Dockerfiles()
    {
        _ = installed.Target.Local; // skips where no cluster can be started

        // The nodes have no route to the registry.
        await release.RunAsync("""
            for image in "redoubt:$VERSION" "redoubt-compute:$VERSION-pg17"; do
              id=$(buildah pull --quiet --policy always --tls-verify=false --arch amd64 "$PREFIX/$image")
              buildah push --quiet "$id" "docker-archive:${image%:*}.tar:$PREFIX/$image"
            done
            MAJORS=18 "$ROOT/images/build.sh"
            buildah push --quiet "docker.io/library/redoubt-compute:$VERSION-pg18" \
              "docker-archive:pg18.tar:$PREFIX/redoubt-compute:$VERSION-pg18"
            """);
        await using var kubernetes = await EmptyKubernetes.StartAsync();
        foreach (string archive in (string[])["redoubt.tar", "redoubt-compute.tar", "pg18.tar"])
        {
            await kubernetes.LoadAsync(release.PathOf(archive));
        }

        string output = await kubernetes.RunAsync($$"""
            kubectl apply -f '{{release.PathOf("dist/install.yaml")}}'
            kubectl wait --for=condition=Established crd --all
            kubectl apply -f examples/minimal.yaml
            sed 's/demo/next/; s/^spec:/&\n  postgres: {version: 18}/' examples/minimal.yaml | kubectl apply -f -
            {{InstallYamlTests.Visit("demo")}}
            {{InstallYamlTests.Visit("next")}}
            """);
        Assert.Contains("visit 1 on 17", output, StringComparison.Ordinal);
        Assert.Contains("visit 1 on 18", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_arm64_images_take_a_commit_and_read_it_back_cold()
    {
        string output = await release.RunAsync("""
            "$ROOT/tests/images/cold-read.sh" "$(container arm64 "redoubt:$VERSION")" "$(container arm64 "redoubt-compute:$VERSION-pg17")"
            """);
        Assert.Matches(@"^(aarch64\|18000\|[0-9a-f]{32})\n\1$", output);
    }

    [Theory]
    [InlineData("amd64")]
    [InlineData("arm64")]
    public async Task The_operator_the_gateway_and_the_stream_start_and_read_their_settings(string architecture)
    {
        string output = await release.RunAsync($"""
            container=$(container {architecture} "redoubt:$VERSION")
            for program in Redoubt.Operator Redoubt.Gateway stream/Redoubt.Stream; do
              unshare --net buildah run "$container" env REDOUBT_HTTP_LISTEN=nowhere "/redoubt/$program" 2>&1 || echo "status $?"
            done
            """);
        Assert.Matches(@"(?s)^(.*?REDOUBT_.*?\nstatus 2\b){3}$", output);
    }

    [Theory]
    [InlineData("amd64", "redoubt", "", "RocksDB librdkafka.redist KubernetesClient AWSSDK.S3 libc6")]
    [InlineData("arm64", "redoubt", "", "RocksDB librdkafka.redist KubernetesClient AWSSDK.S3 libc6")]
    [InlineData("amd64", "redoubt-compute", "-pg17", "Grpc.Net.Client postgresql-17")]
    [InlineData("arm64", "redoubt-compute", "-pg17", "Grpc.Net.Client postgresql-17")]
    public async Task An_image_has_its_labels_its_licence_and_an_SBOM(string architecture, string name, string suffix, string packages)
    {
        var image = JsonNode.Parse(await release.RunAsync($"""
            container=$(container {architecture} "{name}:$VERSION{suffix}")
            for file in "$ROOT/LICENSE" "$ROOT/packaging/THIRD-PARTY-NOTICES.txt"; do
              buildah run "$container" cat "/usr/share/doc/redoubt/$(basename "$file")" | cmp - "$file"
            done
            buildah run "$container" cat /usr/share/doc/redoubt/sbom.spdx.json >sbom
            cmp sbom "dist/{name}-$VERSION{suffix}-{architecture}.spdx.json"
            buildah inspect "$container"
            """))!["OCIv1"]!;
        var config = image["config"]!.AsObject();
        string? Label(string key) => (string?)config["Labels"]![$"org.opencontainers.image.{key}"];

        Assert.Equal((architecture, "10001:10001"), ((string?)image["architecture"], (string?)config["User"]));
        Assert.Equal((name, ProductVersion.Current), (Label("title"), Label("version")));
        Assert.Equal(("Apache-2.0", "https://example.com/source"), (Label("licenses"), Label("source")));
        Assert.Matches("^[0-9a-f]{40}", Label("revision"));
        Assert.DoesNotContain(config, setting => setting.Key is "Volumes" or "Cmd" or "StopSignal");

        var listed = JsonNode.Parse(await File.ReadAllTextAsync(release.PathOf("sbom")))!["packages"]!.AsArray();
        Assert.Empty(packages.Split(' ').Except(listed.Select(package => (string?)package!["name"])));
    }

    [Fact]
    public async Task The_chart_in_the_registry_names_the_released_images_and_runbooks()
    {
        string manifests = await release.RunAsync("""
            helm template "oci://$PREFIX/charts/redoubt" --version "$VERSION" --plain-http --kube-version 1.34.0 \
              --set monitoring.rules.enabled=true | sed "s|$PREFIX|PREFIX|"
            """);
        Assert.Contains($"image: PREFIX/redoubt:{ProductVersion.Current}\n", manifests, StringComparison.Ordinal);
        Assert.Contains($"value: PREFIX/redoubt-compute:{ProductVersion.Current}-pg17\n", manifests, StringComparison.Ordinal);
        Assert.Contains("https://example.com/runbooks/Redoubt", manifests, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_registry_has_the_files_with_their_checksums()
    {
        string verified = await release.RunAsync("""
            oras pull --plain-http --output pulled "$PREFIX/redoubt-files:$VERSION"
            diff -r pulled dist
            cmp pulled/cosign.pub cosign.pub
            grep https://example.com/download/kubectl-redoubt.tar.gz pulled/redoubt.yaml
            env -C pulled sha256sum -c SHA256SUMS
            """);
        Assert.All(
            ["install.yaml", ".tgz", ".nupkg", "-linux-x86_64.tar.gz", "kubectl-redoubt.tar.gz", "-arm64.spdx.json"],
            file => Assert.Contains($"{file}: OK", verified, StringComparison.Ordinal));
    }

    [Fact]
    public async Task All_that_was_pushed_is_signed_with_the_key_and_no_other()
    {
        // Without a trusted root, cosign would fetch the public one.
        string output = await release.RunAsync("""
            cosign trusted-root create --out trust.json
            cosign generate-key-pair --output-key-prefix other
            for name in $(cat pushed); do
              for key in cosign other; do
                if cosign verify --key $key.pub --insecure-ignore-tlog --trusted-root trust.json "$name" >&2; then echo $key; fi
              done
            done
            """);
        Assert.Equal(Enumerable.Repeat("cosign", 4), output.Split('\n'));
    }

    [Theory]
    [InlineData("", "already has the release")]
    [InlineData("--replace --sign cosign.pub", "cosign cannot read the key")]
    public async Task A_second_release_or_a_bad_key_is_refused_before_the_build(string options, string reason)
    {
        string output = await release.RunAsync($"if {PublishedRelease.Command} --out again {options} 2>&1; then exit 1; fi");
        Assert.Contains(reason, Assert.Single(output.Split('\n')), StringComparison.Ordinal);
    }
}
