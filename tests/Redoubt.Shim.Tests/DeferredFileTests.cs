using System.Runtime.InteropServices;
using Redoubt.Local.Toolchain;

namespace Redoubt.Shim.Tests;

/// <summary>Runs the parts of deferred.c.</summary>
public sealed class DeferredFileTests : IDisposable
{
    private const int Files = 2000;

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-deferred-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("names")]
    [InlineData("removal")]
    [InlineData("listing")]
    [InlineData("failure")]
    [InlineData("race")]
    [InlineData("program")]
    public async Task A_deferred_file_behaves_as_one_that_exists(string part) => Assert.Equal("ok\n", await RunAsync(part, List()));

    [Fact]
    public async Task No_server_starts_with_a_list_that_is_cut_off() =>
        Assert.StartsWith("pgshim: unknown format of list", await RunAsync("names", List()[..^1]), StringComparison.Ordinal);

    private static byte[] List()
    {
        int[] entries = [9, 5, 7, 2, 1, .. Enumerable.Range(1, Files).SelectMany(relation => new[] { 1663, 5, relation, 0, relation })];
        return
        [
            .. "RDF1"u8, .. BitConverter.GetBytes(Files + 1), .. "PG_17_1"u8, .. new byte[17],
            .. MemoryMarshal.AsBytes(entries.AsSpan()), .. Enumerable.Repeat((byte)1, Files + 1),
        ];
    }

    private async Task<string> RunAsync(string part, byte[] list)
    {
        string program = Path.Combine(_folder, "deferred"), source = Path.Combine(AppContext.BaseDirectory, "deferred.c");
        var built = await Tool.RunAsync("cc", ["-Wall", "-Werror", "-rdynamic", "-o", program, source]);
        Assert.True(built.ExitCode == 0, built.Error);
        Directory.CreateDirectory(Path.Combine(_folder, "base/5"));
        Directory.CreateDirectory(Path.Combine(_folder, "pg_tblspc/9/PG_17_1/5"));
        await File.WriteAllBytesAsync(Path.Combine(_folder, "list"), list);
        var run = await Tool.RunAsync(program, [part], _folder, new Dictionary<string, string>
        {
            ["LD_PRELOAD"] = await PgShim.EnsureAsync(default),
            ["REDOUBT_SHIM_SOCKET"] = "nobody",
            ["REDOUBT_SHIM_DATA"] = _folder,
            ["REDOUBT_SHIM_DEFERRED"] = "list",
        });
        return run.Output + run.Error;
    }
}
