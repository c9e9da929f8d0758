namespace Redoubt.EndToEnd.Images;

/// <summary>This checkout, released once by packaging/release.sh to the loopback registry of tests/images/sandbox.sh.</summary>
public sealed class PublishedRelease : IAsyncDisposable
{
    /// <summary>Debian has no PostgreSQL 18 for a stand-in of the arm64 base image.</summary>
    public const string Command = """
        "$ROOT/packaging/release.sh" --registry "$PREFIX" --plain-http --postgres 17 --plugin-platform linux-amd64 \
          --url https://example.com/download --source https://example.com/source --runbooks https://example.com/runbooks
        """;

    /// <summary>A folder that stays, so that the next run compiles only what has changed.</summary>
    private static readonly string? Kept = Environment.GetEnvironmentVariable("REDOUBT_TEST_IMAGE_CACHE");

    private Task<string>? _published;

    /// <summary>Holds the layers and the registry. Scripts run in its subfolder <c>work</c>.</summary>
    private string Sandbox { get; } = Kept is { Length: > 0 } ? Kept : $"/tmp/redoubt-release-{Guid.NewGuid().ToString("N")[..8]}";

    /// <summary>The path of a file that a script has written.</summary>
    public string PathOf(string name) => Path.Combine(Sandbox, "work", name);

    /// <summary>Runs shell commands after the release, up to the first that fails. They have ROOT, PREFIX and VERSION.</summary>
    /// <returns>Their standard output.</returns>
    public async Task<string> RunAsync(string commands)
    {
        string hindrance = await Tool.RunOutsideAsync("sh", ["-c", "\"$0\" || [ $? = 3 ]", Script("install.sh")]);
        Assert.SkipWhen(hindrance.StartsWith("The image tests need", StringComparison.Ordinal), hindrance.Trim());
        await (_published ??= SharedSetup.RunAsync(PublishAsync));
        return await InSandboxAsync(commands);
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        if (Sandbox != Kept)
        {
            await Tool.RunAsync("rm", ["-rf", "--one-file-system", Sandbox]);
        }
    }

    private static string Script(string name) => Path.Combine(Repository.Root, "tests", "images", name);

    private async Task<string> PublishAsync()
    {
        await Tool.RunAsync("rm", ["-rf", PathOf(""), Path.Combine(Sandbox, "registry/docker/registry/v2/repositories/team")]);
        Directory.CreateDirectory(PathOf(""));
        return await InSandboxAsync($"""
            "$ROOT/tests/images/bases.sh" "$(dotnet "$REDOUBT_PUBLISHED/Redoubt.Cli/Redoubt.Cli.dll" bindir --postgres 18)"
            cosign generate-key-pair
            {Command} --sign cosign.key >pushed
            """);
    }

    private async Task<string> InSandboxAsync(string commands)
    {
        const string Prelude = """
            cd "$SANDBOX/work"
            exec >output 3>&2 2>errors
            trap '[ $? = 0 ] || tail -n 100 output errors >&3' EXIT
            export ROOT=$0 PREFIX=$REGISTRY/team COSIGN_PASSWORD=test
            VERSION=$(awk '$1 == "version:" { print $2 }' "$ROOT/charts/redoubt/Chart.yaml")
            container() { buildah from --quiet --pull-always --tls-verify=false --arch "$1" "$PREFIX/$2"; }
            """;
        await Tool.RunOutsideAsync(
            Script("sandbox.sh"), [Sandbox, "bash", "-euo", "pipefail", "-c", $"{Prelude}\n{commands}", Repository.Root]);
        return (await File.ReadAllTextAsync(PathOf("output"))).Trim();
    }
}
