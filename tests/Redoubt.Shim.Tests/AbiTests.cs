using Redoubt.Local.Toolchain;

namespace Redoubt.Shim.Tests;

/// <summary>pgshim is compiled without PostgreSQL's headers, and declares for itself what it needs of them.</summary>
public sealed class AbiTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-abi-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    [InlineData(19)]
    public async Task Every_layout_constant_and_signature_is_that_of_the_real_headers(int major)
    {
        string config = Path.Combine(await PostgresBinaries.EnsureAsync(major), "pg_config");
        string headers = Environment.GetEnvironmentVariable($"REDOUBT_TEST_HEADERS_{major}")
            ?? (File.Exists(config) ? (await Tool.RunAsync(config, ["--includedir-server"])).Output.Trim() : _folder);
        Assert.SkipUnless(File.Exists(Path.Combine(headers, "postgres.h")), $"The server headers of PostgreSQL {major} are not installed");

        // conda-forge builds against a glibc that still had this header.
        await File.WriteAllTextAsync(Path.Combine(_folder, "xlocale.h"), "");
        string program = Path.Combine(_folder, "abi"), shim = Path.Combine(RepositoryLayout.Root, "services", "pgshim", "base");
        string source = Path.Combine(AppContext.BaseDirectory, "output_abi.c");
        var built = await Tool.RunAsync(
            "cc", ["-O1", $"-DEXPECTED_MAJOR={major}", "-I", shim, "-I", headers, "-idirafter", _folder, "-o", program, source]);
        Assert.True(built.ExitCode == 0, built.Error);
        Assert.Equal(0, (await Tool.RunAsync(program, [])).ExitCode);
    }
}
