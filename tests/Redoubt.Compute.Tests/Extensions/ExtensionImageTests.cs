using Redoubt.Control.Environments;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Tests.Extensions;

/// <summary>Real agents and PostgreSQL 18 with a folder in the place of an image volume.</summary>
[Full]
public sealed class ExtensionImageTests : IDisposable
{
    private const string Preloads = "shared_preload_libraries = 'greeter'\n";

    private readonly string _root = Directory.CreateTempSubdirectory("redoubt-extensions-").FullName;
    private int _checks;

    public ExtensionImageTests() => File.SetUnixFileMode(_root, (UnixFileMode)0b111_101_101);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Mounts => Path.Combine(_root, "extensions");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task An_extension_and_its_preloading_arrive_in_one_edit_beside_the_users_own_paths()
    {
        await GreeterImage.BuildAsync(Mounts, 18);
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), 18);
        var settings = new Dictionary<string, string> { [Variables.ParametersFile] = volume.WriteFile("parameters", "") };
        var old = await volume.StartAgentAsync("old", settings);

        // The old pod gets the parameters first. It refuses them, and serves on.
        volume.WriteFile("parameters", Preloads + "dynamic_library_path = '/own/lib'\nextension_control_path = '$system:/own/share'\n");
        await old.WhenLoggedAsync("could not access file \"greeter\"");
        Assert.Equal("", await old.QueryAsync("SHOW shared_preload_libraries"));

        var spec = GreeterImage.Spec with { BinPath = ["lib"], Env = [new() { Name = "DATA", Value = "${image_root}/data $${x}" }] };
        settings[Variables.Extensions] = ExtensionImages.ToJson([spec])!;
        settings[Variables.ExtensionsDir] = Mounts;
        Assert.Equal(0, await old.StopAsync());
        var primary = await volume.StartAgentAsync("new", settings);
        await primary.ExecuteAsync("CREATE EXTENSION greeter; CREATE EXTENSION hstore");
        Assert.Equal("42 preloaded", await primary.QueryAsync("SELECT greet()"));
        Assert.Equal($"{Mounts}/greeter/lib:/own/lib:$libdir", await primary.QueryAsync("SHOW dynamic_library_path"));
        Assert.Equal($"{Mounts}/greeter/share:$system:/own/share", await primary.QueryAsync("SHOW extension_control_path"));
        await primary.ExecuteAsync("""CREATE TABLE said (line text); COPY said FROM PROGRAM 'echo "$DATA ${PATH##*:}"'""");
        Assert.Equal($"{Mounts}/greeter/data ${{x}} {Mounts}/greeter/lib", await primary.QueryAsync("TABLE said"));

        // A reload keeps the paths.
        volume.WriteFile("parameters", Preloads);
        await Wait.UntilAsync(
            "the reload", async () => await primary.QueryAsync("SHOW dynamic_library_path") == $"{Mounts}/greeter/lib:$libdir");

        settings[Variables.Role] = "replica";
        var replica = await volume.StartAgentAsync("replica", settings);
        Assert.Equal("42 preloaded", await replica.QueryAsync("SELECT greet()"));

        settings[Variables.ExtensionsDir] = _root;
        var unmounted = await volume.StartAgentAsync("unmounted", settings, untilReady: false);
        Assert.Equal(4, await unmounted.WhenEndedAsync());
        Assert.Contains("greeter is not mounted", unmounted.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_major_upgrade_gives_each_version_its_own_libraries(bool hadExtension)
    {
        await GreeterImage.BuildAsync(Mounts, 18);
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1), 17);
        var request = new CreateBranchRequest
        {
            Root = volume.Id,
            ParentVolume = volume.Id,
            Name = "upgraded",
            Volume = Guid.NewGuid().ToString(),
            PgVersion = 18,
        };
        Assert.Equal(0, await (await volume.StartAgentAsync("parent")).StopAsync());
        using var channel = volume.Channel(0);
        var branch = await new BranchService.BranchServiceClient(channel).CreateAsync(request, cancellationToken: Cancel);

        var settings = volume.SettingsOf(branch);
        settings[Variables.PgVersion] = "18";
        settings[Variables.PgBin] = await PostgresBinaries.EnsureAsync(18, cancellation: Cancel);
        settings[Variables.UpgradeOldBin] = await PostgresBinaries.EnsureAsync(17, cancellation: Cancel);
        settings[Variables.ParametersFile] = volume.WriteFile("parameters", Preloads);
        settings[Variables.Extensions] = ExtensionImages.ToJson([GreeterImage.Spec])!;
        settings[Variables.ExtensionsDir] = Mounts;
        if (hadExtension)
        {
            // This stands for an upgrade from 18, whose next version has no pg_upgrade to download. 17 can preload from an image too.
            await GreeterImage.BuildAsync(Mounts + ExtensionImages.OldSuffix, 17);
            settings[Variables.UpgradeOldExtensions] = settings[Variables.Extensions];
        }

        var agent = await volume.StartAgentAsync("upgraded", settings);
        await agent.ExecuteAsync("CREATE EXTENSION greeter");
        Assert.Equal("18 42 preloaded", await agent.QueryAsync("SELECT left(current_setting('server_version'), 2) || ' ' || greet()"));
    }

    [Fact]
    public async Task The_check_passes_only_if_PostgreSQL_would_have_what_is_asked_for()
    {
        var spec = GreeterImage.Spec;
        await FailsAsync(spec, "", "is not mounted at");
        Directory.CreateDirectory(Path.Combine(Mounts, spec.Name));
        await FailsAsync(spec, "", "feature gate ImageVolume");
        Directory.CreateDirectory(Path.Combine(Mounts, spec.Name, "system"));
        await FailsAsync(spec, "", "has neither");

        await GreeterImage.BuildAsync(Mounts, 17);
        await FailsAsync(spec, Preloads, "version mismatch");

        await GreeterImage.BuildAsync(Mounts, 18);
        await FailsAsync(spec with { DynamicLibraryPath = ["lbi"] }, "", "has no folder lbi");
        await FailsAsync(spec with { LdLibraryPath = null }, Preloads, "libanswer.so");
        await FailsAsync(null, Preloads, "could not access file");
        var passed = await CheckAsync(spec, Preloads + "session_preload_libraries = auto_explain");
        Assert.Equal((0, ""), (passed.ExitCode, passed.Error));
    }

    private async Task FailsAsync(ExtensionImageSpec? spec, string parameters, string words)
    {
        var result = await CheckAsync(spec, parameters);
        Assert.Contains(words, result.Error, StringComparison.Ordinal);
        Assert.Equal(4, result.ExitCode);
    }

    private async Task<ToolResult> CheckAsync(ExtensionImageSpec? spec, string parameters)
    {
        var environment = new Dictionary<string, string>
        {
            ["DOTNET_ROOT"] = RepositoryLayout.DotnetRoot,
            [OsAccount.Variable] = OsAccount.ForPostgres().Name,
            [Variables.PgBin] = await PostgresBinaries.EnsureAsync(18, cancellation: Cancel),
            [Variables.Shim] = await PgShim.EnsureAsync(Cancel),
            [Variables.DataDir] = Path.Combine(_root, $"data-{_checks++}"),
            [Variables.ExtensionsDir] = Mounts,
            [Variables.Extensions] = spec is null ? "" : ExtensionImages.ToJson([spec])!,
            [Variables.CheckParameters] = parameters,
        };
        return await Tool.RunAsync(RepositoryLayout.Service("Redoubt.Compute"), [ExtensionImages.CheckMode], "/", environment, Cancel);
    }
}
